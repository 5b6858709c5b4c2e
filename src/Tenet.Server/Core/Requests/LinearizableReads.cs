using System.Buffers.Binary;
using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Threads;

namespace Tenet.Server.Requests;

/// <summary>
/// Linearizable reads (docs/spec/consensus.md, 3.6). All reads that arrive during a read index round share the next round. After its index is applied,
/// each read runs on its own thread. A member that leads alone needs no round (<see cref="EngineState.LeadsAlone"/>).
/// </summary>
/// <remarks><see cref="WaitAsync"/> and <see cref="ConfirmLeaderAsync"/> are for any thread; all other members belong to the consensus loop.</remarks>
internal sealed class LinearizableReads(LocalMember member, EngineState state, Completions completions, RequestIdGenerator ids, ConsensusInbox consensus)
{
    /// <summary>While this many rounds wait for the apply loop, new reads share one round that starts later.</summary>
    private const int WaitingRoundsMax = 1_024;

    /// <summary>A round without an answer is asked again, under a new identifier, after this long.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly List<ulong> _asked = [];
    private readonly List<ReadRound> _waitingForApply = [];
    private ReadRound _next = new(completions.Options);
    private ReadRound? _current;
    private TaskCompletionSource<EtcdError?>? _nextConfirmation;
    private long _askedAt;

    /// <summary>Completes when a read from the local store is linearizable.</summary>
    /// <exception cref="RefusalException">The request timed out, or the member stops.</exception>
    /// <exception cref="OperationCanceledException">The caller gave up.</exception>
    public ValueTask WaitAsync(CancellationToken cancellation) => state.LeadsAlone && !state.Stopping ? default : JoinAsync(cancellation);

    /// <summary>
    /// Completes when a majority has confirmed the leader in a round that starts after this call. It does not wait for the apply loop. If the leader
    /// is another member, <see cref="EngineState.IsLeader"/> is false by then.
    /// </summary>
    /// <returns>Null, or why there is no confirmation.</returns>
    public Task<EtcdError?> ConfirmLeaderAsync()
    {
        TaskCompletionSource<EtcdError?> confirmation;
        lock (_lock)
            confirmation = _nextConfirmation ??= completions.New<EtcdError?>();
        if (state.Stopping)
            confirmation.TrySetResult(EtcdErrors.Stopped);
        consensus.Wake();
        return confirmation.Task;
    }

    /// <summary>Starts a round if somebody waits and none is under way; asks again if one has had no answer for too long.</summary>
    /// <param name="now">A timestamp.</param>
    /// <param name="ask">Asks Raft for a read index under this context.</param>
    public bool Run(long now, Action<ReadOnlyMemory<byte>> ask)
    {
        if (_current is null)
            return Start(now, ask);
        if (member.Clock.GetElapsedTime(_current.StartedAt, now) > member.Options.RequestTimeout)
        {
            member.Metrics.FailedReadIndexes.Increment();
            EndCurrent(EtcdErrors.Timeout);
            return true;
        }

        if (member.Clock.GetElapsedTime(_askedAt, now) < RetryAfter)
            return false;
        member.Metrics.SlowReadIndexes.Increment();
        member.Log.Warn(
            "waiting for ReadIndex response took too long, retrying",
            new("sent-request-id", _asked[^1]),
            new("retry-timeout", RetryAfter));
        Ask(now, ask);
        return true;
    }

    /// <summary>When <see cref="Run"/> has something to do by itself, as a timestamp.</summary>
    public long WakeAt => _current is null ? long.MaxValue : _askedAt + member.Clock.TimestampsOf(RetryAfter);

    /// <summary>This member's term has its first committed entry: a leader that could not answer before can now.</summary>
    public void OnFirstCommitInTerm(long now, Action<ReadOnlyMemory<byte>> ask)
    {
        if (_current is not null)
            Ask(now, ask);
    }

    /// <summary>Accepts the answer to any request of the current round. Answers for earlier rounds are ignored.</summary>
    public void OnReadState(ulong index, ReadOnlySpan<byte> context)
    {
        if (_current is not { } round || context.Length != sizeof(ulong) || !_asked.Contains(BinaryPrimitives.ReadUInt64BigEndian(context)))
            return;
        round.Index = index;
        _current = null;
        state.LeaderConfirmedAt = round.StartedAt;
        round.Confirmation?.TrySetResult(null);
        if (index <= state.AppliedIndex || !round.Wanted)
            round.SetResult(null);
        else
            _waitingForApply.Add(round);
    }

    /// <summary>
    /// A new leader is known: what the old one was asked may never be answered, so the new one is asked at once. (etcd refuses these reads;
    /// asking again is as safe, as any answer to a question of this round was given after the round had begun.)
    /// </summary>
    public void OnLeaderChanged(long now, Action<ReadOnlyMemory<byte>> ask)
    {
        if (_current is not null)
            Ask(now, ask);
    }

    /// <summary>Releases the rounds whose index has been applied.</summary>
    public void OnApplied(ulong appliedIndex)
    {
        for (int i = _waitingForApply.Count - 1; i >= 0; i--)
        {
            if (_waitingForApply[i].Index > appliedIndex)
                continue;
            _waitingForApply[i].SetResult(null);
            _waitingForApply.RemoveAt(i);
        }
    }

    /// <summary>Refuses all waiting and future reads. The member has already set <see cref="EngineState.Stopping"/>.</summary>
    public void Stop()
    {
        ReadRound next;
        TaskCompletionSource<EtcdError?>? confirmation;
        lock (_lock)
            (next, confirmation) = (_next, _nextConfirmation);
        confirmation?.TrySetResult(EtcdErrors.Stopped);
        next.TrySetResult(EtcdErrors.Stopped);
        EndCurrent(EtcdErrors.Stopped);
        foreach (ReadRound round in _waitingForApply)
            round.SetResult(EtcdErrors.Stopped);
        _waitingForApply.Clear();
    }

    private async ValueTask JoinAsync(CancellationToken cancellation)
    {
        ReadRound round;
        lock (_lock)
        {
            round = _next;
            round.Wanted = true;
        }

        // If the member has begun to stop, the consensus loop may never complete this round.
        if (state.Stopping)
            throw EtcdErrors.Stopped.ToException();
        consensus.Wake();
        if (await round.Task.WaitAsync(cancellation) is { } refusal)
            throw refusal.ToException();
    }

    private bool Start(long now, Action<ReadOnlyMemory<byte>> ask)
    {
        lock (_lock)
        {
            bool takesReads = _next.Wanted && _waitingForApply.Count < WaitingRoundsMax;
            if (!takesReads && _nextConfirmation is null)
                return false;
            _current = new ReadRound(completions.Options);
            if (takesReads)
                (_current, _next) = (_next, _current);
            _current.Confirmation = _nextConfirmation;
            _nextConfirmation = null;
        }

        _current.StartedAt = now;
        _asked.Clear();
        Ask(now, ask);
        return true;
    }

    private void Ask(long now, Action<ReadOnlyMemory<byte>> ask)
    {
        ulong id = ids.Next();
        byte[] context = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(context, id);
        _asked.Add(id);
        _askedAt = now;
        ask(context);
    }

    private void EndCurrent(EtcdError error)
    {
        _current?.Confirmation?.TrySetResult(error);
        _current?.SetResult(error);
        _current = null;
    }
}

/// <summary>One agreement on a read index that any number of readers share.</summary>
internal sealed class ReadRound(TaskCreationOptions continuations)
    : TaskCompletionSource<Protocol.Errors.EtcdError?>(continuations)
{
    /// <summary>Somebody waits for it. Set under the lock of <see cref="LinearizableReads"/>.</summary>
    public bool Wanted { get; set; }

    /// <summary>For those who wait only for the agreement; null if nobody does.</summary>
    public TaskCompletionSource<EtcdError?>? Confirmation { get; set; }

    /// <summary>When the round was asked for, as a timestamp.</summary>
    public long StartedAt { get; set; }

    /// <summary>The agreed index.</summary>
    public ulong Index { get; set; }
}
