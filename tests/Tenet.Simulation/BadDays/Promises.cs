using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.BadDays;

/// <summary>
/// The keys that every linearizable read must show. Each key is written once. It is promised when its write is acknowledged or a read has shown it,
/// and stays so until its lease may end or an incident gives it up.
/// </summary>
internal sealed class Promises(World world)
{
    /// <summary>Begins the keys that have a lease. A read of keys only does not show leases.</summary>
    public const char LeasedPrefix = 'l';

    private readonly HashSet<SimMember> _abandoned = [];
    private Dictionary<ByteString, Promise> _keys = [];
    private int _waivers;

    // The last revision that clients have seen, and the last that they had seen at a forcing.
    private long _highest;
    private long _used;

    /// <summary>Notes the start of a call.</summary>
    public Call Begin(SimMember machine) => new(machine, world.Now, _abandoned.Contains(machine) ? null : _waivers);

    public void Acknowledged(Call call, ByteString key, long revision, long? leaseEnd)
    {
        if (!Counts(call))
            return;
        if (revision <= _used)
            world.Fail(new Violation(CheckerNames.Linearizability, $"{call.Machine.Name} made revision {revision} at {world.Time}, but clients had seen {_used} before the forcing"));
        _highest = Math.Max(_highest, revision);
        _keys[key] = new Promise(revision, world.Now, call.Machine.Name, IsAcknowledged: true, leaseEnd);
    }

    public void Renewed(Call call, ByteString key, long leaseEnd)
    {
        if (Counts(call) && _keys.TryGetValue(key, out Promise? promise))
            _keys[key] = promise with { LeaseEnd = leaseEnd };
    }

    /// <summary>Checks a linearizable read of all keys.</summary>
    public void Read(Call call, RangeResponse answer)
    {
        if (!Counts(call))
            return;
        Dictionary<ByteString, long> shown = answer.Kvs.ToDictionary(static pair => pair.Key, static pair => pair.ModRevision);
        foreach ((ByteString key, Promise promise) in _keys)
        {
            bool isDue = promise.Since < call.At && world.Now < (promise.LeaseEnd ?? long.MaxValue);
            long revision = shown.GetValueOrDefault(key);
            if (isDue && revision != promise.Revision)
                world.Fail(Broken(call.Machine, key.ToStringUtf8(), promise, revision));
        }

        foreach (KeyValue pair in answer.Kvs.Where(pair => pair.Key[0] != LeasedPrefix && !_keys.ContainsKey(pair.Key)))
            _keys[pair.Key] = new Promise(pair.ModRevision, world.Now, call.Machine.Name, IsAcknowledged: false, null);
    }

    /// <summary>What a snapshot that begins now must hold. A lease may end before it is taken.</summary>
    public Dictionary<ByteString, Promise> Copy() => _keys.Where(static pair => pair.Value.LeaseEnd is null).ToDictionary();

    /// <summary>A restore begins. Only what its snapshot holds stays promised, and the old cluster's members promise nothing more.</summary>
    public void GoBackTo(Dictionary<ByteString, Promise> copy, IEnumerable<SimMember> old)
    {
        _waivers++;
        _highest = _used = 0;
        _keys = new Dictionary<ByteString, Promise>(copy);
        _abandoned.UnionWith(old);
    }

    /// <summary>What this machine answers counts again.</summary>
    public void Trust(SimMember machine) => _abandoned.Remove(machine);

    /// <summary>Gives up the writes after a revision, because no member that is left has applied them.</summary>
    public void GiveUpAfter(long revision)
    {
        _waivers++;
        _keys = _keys.Where(pair => pair.Value.Revision <= revision).ToDictionary();
    }

    /// <summary>A forced cluster makes no revision that clients have seen.</summary>
    public void ForbidRepeats() => _used = _highest;

    /// <summary>An answer that was on its way when writes were given up may be from before that.</summary>
    private bool Counts(Call call) => call.Waivers == _waivers;

    private Violation Broken(SimMember reader, string key, Promise promise, long revision)
    {
        string told = $"{promise.By} {(promise.IsAcknowledged ? "acknowledged" : "showed")} {key} with revision {promise.Revision} at {TimeSpan.FromTicks(promise.Since)}";
        if (revision != 0)
            return new Violation(CheckerNames.Linearizability, $"{told}, but {reader.Name} has it with revision {revision} at {world.Time}");
        return promise.LeaseEnd is { } end
            ? new Violation(CheckerNames.Leases, $"{told}, but {reader.Name} lacks it at {world.Time}, {TimeSpan.FromTicks(end - world.Now)} before its TTL is over")
            : new Violation(CheckerNames.Linearizability, $"{told}, but {reader.Name} lacks it at {world.Time}");
    }

    internal readonly record struct Call(SimMember Machine, long At, int? Waivers);

    internal sealed record Promise(long Revision, long Since, string By, bool IsAcknowledged, long? LeaseEnd);
}
