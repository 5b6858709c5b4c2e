using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Apply;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.State.Members;
using Tenet.State.Mvcc;

namespace Tenet.Server.Requests;

/// <summary>
/// Runs reads of unknown size. A read begins on its caller's thread. When it has in fact done much, it moves to the long-read threads, where it gets a
/// millisecond at a time.
/// </summary>
internal sealed class SteppedReads(
    LocalMember member,
    EngineState state,
    Action<string> reportDamage,
    MemberStore cluster,
    StateMemory memory,
    LongReads threads,
    ReadLimits limits,
    Scheduler scheduler)
{
    /// <summary>While this many items wait for the thread pool, a read moves after an eighth of that work.</summary>
    private const int BusyPoolItems = 16;

    /// <summary>Less memory is charged without waiting.</summary>
    private const int ReservedBytesMin = 64 * 1024;

    private readonly long _turnTicks = member.Clock.TimestampsOf(limits.TurnTime);

    /// <summary>Runs all steps of a read.</summary>
    /// <exception cref="RefusalException">Its view is revoked, or it needs more memory than the member has.</exception>
    public async ValueTask RunAsync(IEnumerable<ReadStep> read, CallContext context)
    {
        using IEnumerator<ReadStep> steps = read.GetEnumerator();
        CallAccount account = context.Account;
        (long Keys, long Bytes) done = default;
        Func<bool>? turn = null;
        while (turn is null ? RunHere(steps, account, ref done) : await threads.RunAsync(turn, account, context.Cancellation, context.OnlySendsAnswer))
        {
            if (steps.Current.Memory != 0)
                await ChangeMemoryAsync(steps.Current.Memory, account, context.Cancellation);
            else
                turn ??= () => RunTurn(steps, static () => false);
        }
    }

    /// <summary>Makes a measured message a cursor for the transport.</summary>
    /// <param name="message">The message.</param>
    /// <param name="account">The call.</param>
    /// <param name="owns">True if the cursor disposes the message.</param>
    public AnswerCursor CursorOf(PiecewiseMessage message, CallAccount account, bool owns = true) => new Cursor(this, threads, message, account, owns);

    /// <summary>Builds something of known size that cannot be done in steps: at once if it is small, else with memory reserved and in the caller's turn.</summary>
    /// <param name="items">The number of things in it.</param>
    /// <param name="itemBytes">The memory of one. It is held until the call ends.</param>
    /// <param name="build">Builds it.</param>
    /// <param name="context">The call.</param>
    public async ValueTask<T> BuildAsync<T>(long items, int itemBytes, Func<T> build, CallContext context)
    {
        if (items < limits.LongReadKeys)
            return build();
        CallAccount account = context.Account;
        await account.ReserveAsync(Math.Min(items * itemBytes, account.Budget.ReservationMax), context.Cancellation);
        return await threads.RunAsync(build, account, context.Cancellation, context.OnlySendsAnswer);
    }

    /// <summary>Tells the healing of damage that a call has found.</summary>
    /// <returns>The refusal for the caller.</returns>
    public RefusalException Report(CorruptionException damage)
    {
        reportDamage(damage.Message);
        if (member.Options.SelfHeal && cluster.Current.Members.Count > 1)
            return MemberErrors.Damaged.ToException();
        member.Log.Error("a call has met damaged data", new LogField("error", damage.Message));
        return MemberErrors.DamagedUnhealed.ToException();
    }

    private static bool Step(IEnumerator<ReadStep> steps)
    {
        try
        {
            return steps.MoveNext();
        }
        catch (ViewRevokedException)
        {
            throw LimitErrors.RevisionLost.ToException();
        }
    }

    /// <returns>False if the read is complete.</returns>
    private bool RunHere(IEnumerator<ReadStep> steps, CallAccount account, ref (long Keys, long Bytes) done)
    {
        long startedAt = member.Clock.GetTimestamp();
        bool hasMore;
        while ((hasMore = Step(steps)) && steps.Current.Memory == 0)
        {
            done = (done.Keys + steps.Current.Keys, done.Bytes + steps.Current.Bytes);
            if (done.Keys >= limits.LongReadKeys || done.Bytes >= limits.LongReadBytes)
                break;
            if ((done.Keys >= limits.LongReadKeys / 8 || done.Bytes >= limits.LongReadBytes / 8) && scheduler.Waiting >= BusyPoolItems)
                break;
        }

        account.AddWork(member.Clock.GetTimestamp() - startedAt);
        return hasMore;
    }

    /// <summary>Runs steps until the turn is over, the read asks about memory, or <paramref name="isEnough"/> says so.</summary>
    /// <returns>False if the read is complete.</returns>
    private bool RunTurn(IEnumerator<ReadStep> steps, Func<bool> isEnough)
    {
        if (state.Stopping)
            throw EtcdErrors.Stopped.ToException();
        long end = member.Clock.GetTimestamp() + _turnTicks;
        while (Step(steps))
        {
            if (steps.Current.Memory != 0 || isEnough() || member.Clock.GetTimestamp() >= end)
                return true;
        }

        return false;
    }

    private ValueTask ChangeMemoryAsync(long bytes, CallAccount account, CancellationToken cancellation)
    {
        if (bytes > memory.Free / 2)
            throw LimitErrors.TooLargeToSort.ToException();
        if (bytes >= ReservedBytesMin)
            return account.ReserveAsync(bytes, cancellation);
        account.Charge(bytes);
        return default;
    }

    private sealed class Cursor : AnswerCursor
    {
        private readonly SteppedReads _reads;
        private readonly LongReads _threads;
        private readonly PiecewiseMessage _message;
        private readonly CallAccount _account;
        private readonly bool _owns;
        private readonly Func<bool> _turn;
        private RecordSink _sink = new();
        private IEnumerator<ReadStep> _steps;
        private long _pieceEnd;

        public Cursor(SteppedReads reads, LongReads threads, PiecewiseMessage message, CallAccount account, bool owns)
        {
            (_reads, _threads, _message, _account, _owns) = (reads, threads, message, account, owns);
            (Length, OvershootMax) = (message.Length, message.LargestPart);
            _steps = message.Write(_sink).GetEnumerator();
            Func<bool> hasPiece = HasPiece;
            _turn = () => reads.RunTurn(_steps, hasPiece);
        }

        public override long Length { get; }

        public override long Count => (_message as PendingAnswer)?.Response switch
        {
            RangeResponse range => range.Count,
            DeleteRangeResponse deletion => deletion.Deleted,
            _ => 0,
        };

        public override int OvershootMax { get; }

        public override async ValueTask<bool> WriteNextAsync(System.Buffers.IBufferWriter<byte> output, int bytes, CancellationToken cancellation)
        {
            (_sink.Output, _sink.StepBytesMax, _pieceEnd) = (output, bytes, _sink.Length + bytes);
            try
            {
                while (_message.IsInMemory ? _turn() : await _threads.RunAsync(_turn, _account, cancellation, onlySends: !IsDrained))
                {
                    if (_steps.Current.Memory != 0)
                        await _reads.ChangeMemoryAsync(_steps.Current.Memory, _account, cancellation);
                    if (HasPiece())
                        return true;
                }
            }
            catch (CorruptionException damage)
            {
                throw _reads.Report(damage);
            }

            // A compaction at exactly the pinned revision can remove events of that revision. The last piece is not sent then.
            return _sink.Length == Length ? false : throw LimitErrors.RevisionLost.ToException();
        }

        public override void Rewind()
        {
            _steps.Dispose();
            _sink = new RecordSink();
            _steps = _message.Write(_sink).GetEnumerator();
        }

        public override void Dispose()
        {
            _steps.Dispose();
            if (_owns)
                _message.Dispose();
        }

        /// <summary>The piece that completes the message leaves only after the read has ended, so a caller never gets a whole message with a wrong end.</summary>
        private bool HasPiece()
        {
            if (_sink.Length > Length)
                throw LimitErrors.RevisionLost.ToException();
            _sink.StepBytesMax = Math.Max(1, _pieceEnd - _sink.Length);
            return _sink.Length >= _pieceEnd && _sink.Length < Length;
        }
    }
}
