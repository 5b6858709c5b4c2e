using Google.Protobuf;
using Tenet.Archive;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Offline.Archives;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Undo.Moments;

namespace Tenet.Ctl.Times;

/// <summary>A past state as people type it: a revision, a time, or how long ago it was. The forms are those of the backup commands.</summary>
internal sealed class PastMoment
{
    private readonly DateTimeOffset? _time;
    private readonly TimeSpan? _ago;
    private readonly long _typedAt = TimeProvider.System.GetTimestamp();

    private PastMoment(string text, long? revision, DateTimeOffset? time, TimeSpan? ago) => (Text, Revision, _time, _ago) = (text, revision, time, ago);

    /// <summary>What was typed.</summary>
    public string Text { get; }

    /// <summary>Null if a time was typed.</summary>
    public long? Revision { get; }

    /// <exception cref="CommandException">It is none of the forms, it is ambiguous, or it is still to come.</exception>
    public static PastMoment Parse(string text)
    {
        string words = string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        if (words.Length == 0)
            throw new CommandException(ExitCode.BadArguments, "the time is empty: type a revision, a time such as 2026-12-24T18:00:00Z, or a duration such as 10m");
        ArchiveTarget target = ArchiveMoment.Target(text);

        // In a request, revision 0 would mean the present.
        if (target.Revision == 0)
            throw new CommandException(ExitCode.BadArguments, $"'{words}' is no revision: the first one is 1");
        return new PastMoment(words, target.Revision, target.Time, target.Revision is null ? TimeAgo.Parse(words) : null);
    }

    /// <summary>Reads a flag that stands in for <c>--rev</c>. Null if it is not given.</summary>
    /// <exception cref="CommandException">Its text is wrong, or both flags are given.</exception>
    public static PastMoment? Of(Flag<string> time, Flag<long> revision)
    {
        if (!time.IsGiven)
            return null;
        return revision.IsGiven ? throw new CommandException(ExitCode.BadArguments, $"`--{time.Name}` and `--{revision.Name}` cannot be set at the same time, choose one") : Parse(time.Value);
    }

    /// <summary>The time for a request; null for a revision. A duration goes as such, so that a wrong clock on this machine does not matter.</summary>
    public Moment? ToMessage()
    {
        if (_ago is { } ago)
            return new Moment { AgoNanos = Nanos(ago + TimeProvider.System.GetElapsedTime(_typedAt)) };
        return _time is { } time ? new Moment { UnixNanos = Nanos(time - DateTimeOffset.UnixEpoch) } : null;
    }

    /// <summary>Gets the revision that was current then. It may be compacted.</summary>
    /// <exception cref="CommandException">No endpoint knows the time. Its inner exception is the <see cref="CallException"/>, with OUT_OF_RANGE or UNIMPLEMENTED.</exception>
    public async Task<long> ResolveAsync(Session session)
    {
        if (Revision is { } revision)
            return revision;
        try
        {
            return await AskAsync(session, session.Calls);
        }
        catch (CallException failure) when (failure.Code is StatusCode.OutOfRange or StatusCode.Unimplemented)
        {
            return await AskOthersAsync(session, failure);
        }
        catch (CallException failure)
        {
            throw session.ToCommandException(failure);
        }
    }

    /// <summary>Gets the revision that was current then, and makes sure that the cluster still has it.</summary>
    /// <param name="session">The session.</param>
    /// <param name="key">A key that the user may read.</param>
    /// <exception cref="CommandException">The time is not known, or its revision is compacted.</exception>
    public async Task<long> ResolveInHistoryAsync(Session session, ByteString key)
    {
        long revision = await ResolveAsync(session);
        RangeRequest probe = new() { Key = key.IsEmpty ? ByteString.CopyFrom(0) : key, Revision = revision, CountOnly = true, Serializable = true };
        try
        {
            await session.TryCallAsync(KvMethods.Range, probe, session.Bounded);
        }
        catch (CallException failure) when (failure.Message == EtcdErrors.Compacted.Message)
        {
            throw new CommandException(
                ExitCode.Error,
                $"'{TerminalText.Safe(Text)}' is revision {revision}, which has been compacted. Choose a later time. `diff` and `rollback` can read it from the archive, if the cluster has one",
                failure);
        }
        catch (CallException)
        {
            // The command's own request reports everything else.
        }

        return revision;
    }

    private static long Nanos(TimeSpan span) => Math.Clamp(span.Ticks, 0, long.MaxValue / TimeSpan.NanosecondsPerTick) * TimeSpan.NanosecondsPerTick;

    private async Task<long> AskAsync(Session session, ClientInvoker calls) =>
        (await calls.UnaryAsync(HistoryMethods.RevisionAt, new RevisionAtRequest { Moment = ToMessage() }, session.Bounded, session.Cancellation)).Revision;

    /// <summary>A member that was down at the time does not know it, and etcd knows none. Another endpoint may.</summary>
    private async Task<long> AskOthersAsync(Session session, CallException refusal)
    {
        foreach (string endpoint in session.Addresses.Count > 1 ? session.Addresses : [])
        {
            try
            {
                return await AskAsync(session, session.Calls.At(endpoint));
            }
            catch (CallException failure)
            {
                refusal = failure.Code == StatusCode.OutOfRange ? failure : refusal;
            }
        }

        string reason = refusal.Code == StatusCode.OutOfRange
            ? TerminalText.Safe(refusal.Message)
            : "this endpoint keeps no times of revisions, because it is etcd, an older Tenet or a gRPC proxy. Type a revision";
        throw new CommandException(ExitCode.Error, $"'{TerminalText.Safe(Text)}': {reason}", refusal);
    }
}
