using Tenet.Client.Past.Changes;
using Tenet.Protocol.Etcdserverpb;
using Pair = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Client.Past.Plans;

/// <summary>What a command wants to write, with the mod revision at which it saw each key. <see cref="PlanWriter"/> carries it out.</summary>
/// <param name="read">The header of the read that gave the live keys.</param>
/// <param name="allowance">Null if a large plan may go to temporary files.</param>
internal sealed class ChangePlan(ResponseHeader read, MemoryAllowance? allowance = null) : IDisposable
{
    private readonly ChangeSpool[] _spools = [new(allowance), new(allowance), new(allowance)];
    private readonly KeyNote _leasedDeleted = new("leased_deleted", "Keys to delete that have a lease. A running client may hold them as a lock or a registration");
    private readonly KeyNote _leaseRemoved = new("lease_removed", "Keys to change that lose their lease, and then never expire");

    /// <summary>The kinds that write, in the usual order of writing. Deletions come last, so that a run that is interrupted has lost least.</summary>
    public static IReadOnlyList<ChangeKind> Kinds { get; } = [ChangeKind.Create, ChangeKind.Change, ChangeKind.Delete];

    public ulong ClusterId { get; } = read.ClusterId;

    public long Revision { get; } = read.Revision;

    /// <summary>True to keep the live keys whole, for a preview that shows values.</summary>
    public bool KeepsLiveValues { get; init; }

    public long EqualKeys { get; private set; }

    /// <summary>The number of keys to write.</summary>
    public long Count => _spools.Sum(static spool => spool.Count);

    /// <summary>The size of the keys and values to write.</summary>
    public long Bytes { get; private set; }

    /// <summary>The size of the live keys that are deleted or overwritten.</summary>
    public long ReplacedBytes { get; private set; }

    /// <summary>What the preview points out. A command may add its own.</summary>
    public List<KeyNote> Notes => field ??= [_leasedDeleted, _leaseRemoved];

    /// <summary>Adds a key, which must not be in the plan yet.</summary>
    /// <param name="live">The key as it was read, with its mod revision; null if it does not exist.</param>
    /// <param name="wanted">Key, value and lease that it is to have; null to delete it.</param>
    public void Add(Pair? live, Pair? wanted)
    {
        Change change = new(live, wanted);
        ChangeKind kind = change.Kind;
        if (kind == ChangeKind.Equal)
        {
            EqualKeys++;
            return;
        }

        if (live is { Lease: not 0 } && wanted is not { Lease: not 0 })
            (wanted is null ? _leasedDeleted : _leaseRemoved).Add(change.Key);
        Bytes += wanted?.CalculateSize() ?? change.Key.Length;
        ReplacedBytes += live?.CalculateSize() ?? 0;
        Pair? guard = live is null || KeepsLiveValues ? live : new() { Key = live.Key, ModRevision = live.ModRevision };
        _spools[(int)kind].Add(new(guard, wanted) { FreesSpace = wanted is null || wanted.Value.Length < live?.Value.Length });
    }

    public long CountOf(ChangeKind kind) => _spools[(int)kind].Count;

    /// <summary>Reads the changes of a kind. Of the live keys they have only the mod revision, unless <see cref="KeepsLiveValues"/> is set.</summary>
    public IEnumerable<Change> Read(ChangeKind kind) => _spools[(int)kind].Read();

    /// <summary>Ends the adding, so that a full disk shows before anything is written to the cluster.</summary>
    public void Complete() => Array.ForEach(_spools, static spool => spool.Flush());

    public void Dispose() => Array.ForEach(_spools, static spool => spool.Dispose());
}
