using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Connection;
using Tenet.Protocol.Etcdserverpb;
using KeyValue = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Ctl.Undoing;

/// <summary>The keys that differ between two states, and when they were written.</summary>
internal sealed class Difference(Compared compared) : IDisposable
{
    /// <summary>So many deletions are watched. A watch has all those of a revision in memory at once.</summary>
    private const int DeletionsMax = 50_000;

    private readonly ChangeSpool _changes = new();
    private readonly long[] _counts = new long[Enum.GetValues<ChangeKind>().Length];
    private readonly Dictionary<ByteString, long> _deletedAt = [];

    public ulong ClusterId => compared.Header.ClusterId;

    public PrefixState From => compared.From;

    public PrefixState To => compared.To;

    public RevisionTimes Times { get; private set; } = new();

    /// <param name="compared">The states.</param>
    /// <param name="dropsValues">True to keep the keys without their values.</param>
    /// <exception cref="CommandException">The states are in the wrong order.</exception>
    public static async Task<Difference> ReadAsync(Compared compared, bool dropsValues)
    {
        if (compared.From.Revision > compared.To.Revision)
            throw new CommandException(ExitCode.BadArguments, $"--from (revision {compared.From.Revision}) is later than --to (revision {compared.To.Revision}): swap them");
        Difference difference = new(compared);
        try
        {
            await foreach (Change change in compared.Keys)
                difference.Add(change, dropsValues);
            return difference;
        }
        catch
        {
            difference.Dispose();
            throw;
        }
    }

    public long CountOf(ChangeKind kind) => _counts[(int)kind];

    /// <summary>The keys that differ, in order.</summary>
    public IEnumerable<Change> Read() => _changes.Read();

    /// <summary>The revision of a key's last write, or of a deletion; 0 if it is not known.</summary>
    public long RevisionOf(Change change) => change.After?.ModRevision ?? _deletedAt.GetValueOrDefault(change.Key);

    public async Task FindTimesAsync(Session session, ByteString prefix)
    {
        if (CountOf(ChangeKind.Delete) > DeletionsMax)
            await FindOneDeletionAsync(session, Read().First(static change => change.After is null).Key);
        else if (_deletedAt.Count > 0)
            await FindDeletionsAsync(session, prefix);
        Times = await RevisionTimes.AskAsync(session, Read().Select(RevisionOf).Concat([From.Revision, To.Revision]));
    }

    public void Dispose() => _changes.Dispose();

    private static KeyValue? WithoutValue(KeyValue? pair) => pair is null ? null : new KeyValue(pair) { Value = ByteString.Empty };

    private void Add(Change change, bool dropsValues)
    {
        ChangeKind kind = change.Kind;
        _counts[(int)kind]++;
        if (kind == ChangeKind.Equal)
            return;
        if (kind == ChangeKind.Delete && _deletedAt.Count < DeletionsMax)
            _deletedAt[change.Key] = 0;
        _changes.Add(dropsValues ? new Change(WithoutValue(change.Before), WithoutValue(change.After)) : change);
    }

    /// <summary>Finds by bisection a revision at which a key has disappeared.</summary>
    private async Task FindOneDeletionAsync(Session session, ByteString key)
    {
        (long present, long absent) = (From.Revision, To.Revision);
        try
        {
            while (absent - present > 1)
            {
                long middle = present + ((absent - present) / 2);
                RangeResponse found = await session.TryCallAsync(KvMethods.Range, new() { Key = key, Revision = middle, CountOnly = true }, session.Bounded);
                (present, absent) = found.Count > 0 ? (middle, absent) : (present, middle);
            }

            _deletedAt[key] = absent;
        }
        catch (CallException)
        {
            // It is shown without a revision.
        }
    }

    /// <summary>A watch tells when keys were deleted. Each of these keys was, so the watch ends when it has seen them all.</summary>
    private async Task FindDeletionsAsync(Session session, ByteString prefix)
    {
        using CancellationTokenSource silence = CancellationTokenSource.CreateLinkedTokenSource(session.Cancellation);
        silence.CancelAfter(session.Bounded.Timeout!.Value);
        KeyRange range = prefix.IsEmpty ? KeyRange.All : KeyRange.Prefix(prefix.Memory);
        int open = _deletedAt.Count;
        try
        {
            await foreach (WatchBatch batch in session.Client.Watch.BatchesAsync(range, new() { StartRevision = From.Revision + 1, WithoutPuts = true }, silence.Token))
            {
                open -= batch.Events.Count(TryRecord);
                if (open == 0 || batch.Revision > To.Revision)
                    return;
                silence.CancelAfter(session.Bounded.Timeout.Value);
            }
        }
        catch (Exception failure) when (failure is CallException or CompactedException or OperationCanceledException)
        {
            // The other deletions are shown without a revision.
            session.Cancellation.ThrowIfCancellationRequested();
        }
    }

    private bool TryRecord(WatchEvent deletion)
    {
        ByteString key = UnsafeByteOperations.UnsafeWrap(deletion.Item.Key);
        if (_deletedAt.GetValueOrDefault(key, -1) != 0)
            return false;
        _deletedAt[key] = deletion.Item.ModRevision;
        return true;
    }
}
