using Tenet.Raft;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Archives;

/// <summary>The true history of one cluster: its state after each entry, and when that was applied. It knows nothing of the archive's objects.</summary>
internal sealed class ArchiveModel
{
    /// <summary>Marks are made ten times a second.</summary>
    private const long Resolution = 100 * TimeSpan.TicksPerMillisecond;

    /// <summary>A clock that is further off has been stepped. The archive must not be misled by it, so it earns no leeway.</summary>
    private const long SkewMax = 30 * TimeSpan.TicksPerMinute;

    // The entries of the cluster follow those of its ancestors, and all are numbered through. A bump comes before the entry under which it is noted.
    private readonly List<Entry> _log = [];
    private readonly Dictionary<ulong, long> _bumps = [];
    private readonly Dictionary<ulong, long> _firstAppliedAt = [];
    private readonly Dictionary<ulong, long> _writerAppliedAt = [];
    private readonly Dictionary<(int Machine, ulong Index), long> _appliedAt = [];
    private ulong _ancestral;

    /// <summary>How far the clocks of its members have been off, in ticks, steps aside.</summary>
    private long _skew = TimeSpan.TicksPerMillisecond;

    /// <summary>The cluster's ID; empty until a member has started.</summary>
    public string Cluster { get; set; } = "";

    /// <summary>True once it has sent an object to the archive.</summary>
    public bool HasWritten { get; set; }

    /// <summary>Where it was restored from; null for a cluster that was founded.</summary>
    public (string Parent, long Revision, long Bump, long At)? Origin { get; private init; }

    /// <summary>False if no other history will be derived from this one, which saves the memory of its entries.</summary>
    public bool KeepsEntries { get; init; } = true;

    public ulong Index => State.Index - _ancestral;

    public KvModel Keys => State.Keys;

    private ReferenceState State { get; } = new(static () => default);

    public long RevisionAt(ulong index) => State.RevisionAt(_ancestral + index);

    public IEnumerable<long> LeasesAt(ulong index) => State.Leases.Where(lease => lease.LivesAt(_ancestral + index)).Select(static lease => lease.Id).Order();

    /// <summary>The world's time at which the first member applied an entry; 0 for those that a restore has made.</summary>
    public long TimeOf(ulong index) => _firstAppliedAt.GetValueOrDefault(index);

    public void Applying(SimMember machine, in Entry entry, long now)
    {
        NoteClock(machine);
        _appliedAt.TryAdd((machine.Index, entry.Index), now);
        if (entry.Index != Index + 1)
            return;
        _firstAppliedAt[entry.Index] = now;
        Append(entry with { Data = entry.Data.ToArray() });
    }

    /// <summary>A member writes entries to the archive. Their marks have the times at which that member applied them, which may be later than the first.</summary>
    public void Archiving(SimMember machine, ulong first, ulong last)
    {
        for (ulong index = first; index <= last; index++)
            _writerAppliedAt[index] = Math.Max(_writerAppliedAt.GetValueOrDefault(index), _appliedAt.GetValueOrDefault((machine.Index, index)));
    }

    public void NoteClock(SimMember machine)
    {
        if (machine.Clock.Error.Duration().Ticks is < SkewMax and long error)
            _skew = Math.Max(_skew, error + TimeSpan.TicksPerMillisecond);
    }

    /// <summary>True if the state after an entry did not exist yet at a time of the world.</summary>
    public bool IsLaterThan(ulong index, long time) => TimeOf(index) > time + _skew;

    /// <summary>True if the keys had changed again by a time of the world.</summary>
    public bool IsOutdatedAt(ulong index, long time)
    {
        ulong next = index + 1;
        while (next <= Index && RevisionAt(next) == RevisionAt(index))
            next++;
        return next <= Index && Math.Max(TimeOf(next), _writerAppliedAt.GetValueOrDefault(next)) < time - Resolution - _skew;
    }

    /// <summary>The history of a cluster that starts from copies of this one's disks.</summary>
    public ArchiveModel Copy()
    {
        ArchiveModel copy = new() { Cluster = Cluster, Origin = Origin, _ancestral = _ancestral, _skew = _skew };
        copy.Inherit(this, State.Index);
        foreach ((ulong index, long time) in _firstAppliedAt)
            copy._firstAppliedAt[index] = time;
        foreach ((ulong index, long time) in _writerAppliedAt)
            copy._writerAppliedAt[index] = time;
        foreach (((int, ulong) key, long time) in _appliedAt)
            copy._appliedAt[key] = time;
        return copy;
    }

    /// <summary>The history of a cluster that is restored from the state after an entry. Its log begins anew, with an entry for each member.</summary>
    public ArchiveModel Restore(ulong index, int members, long bump, long now)
    {
        ArchiveModel restored = new() { Origin = (Cluster, RevisionAt(index), bump, now), _ancestral = _ancestral + index };
        restored.Inherit(this, _ancestral + index);
        restored._bumps[_ancestral + index + 1] = bump;
        for (int i = 0; i < members; i++)
            restored.Append(default);
        return restored;
    }

    private void Inherit(ArchiveModel other, ulong count)
    {
        foreach ((ulong index, long bump) in other._bumps.Where(each => each.Key <= count))
            _bumps[index] = bump;
        foreach (Entry entry in other._log.Take((int)count))
            Append(entry);
    }

    private void Append(Entry entry)
    {
        _log.Add(KeepsEntries ? entry : default);
        Keys.Skip(_bumps.GetValueOrDefault((ulong)_log.Count));
        State.Apply(entry with { Index = (ulong)_log.Count });
    }
}
