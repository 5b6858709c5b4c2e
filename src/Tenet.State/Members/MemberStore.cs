using System.Text;
using Tenet.Foundation;
using Tenet.Foundation.Text;
using Tenet.State.Backends;

namespace Tenet.State.Members;

/// <summary>
/// The members of the cluster, the removed members and the cluster version, in the buckets <c>members</c>, <c>members_removed</c> and
/// <c>cluster</c> (docs/spec/storage.md, 5.7; docs/spec/consensus.md, 6.6 and 7). Changed by the apply thread, read by any thread through
/// <see cref="Current"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MemberStore
{
    private static readonly byte[] RemovedMark = "removed"u8.ToArray();
    private static readonly byte[] ClusterVersionKey = "clusterVersion"u8.ToArray();
    private static readonly byte[] DowngradeKey = "downgrade"u8.ToArray();

    private readonly Backend _backend;
    private volatile ClusterView _current;
    private volatile ReplacementRecord? _replacement;

    /// <summary>Reads the stored membership.</summary>
    public MemberStore(Backend backend)
    {
        _backend = backend;
        _current = Load(backend, out ReplacementRecord? replacement);
        _replacement = replacement;
        Record = new ClusterRecordStore(backend);
    }

    internal ClusterRecordStore Record { get; }

    /// <summary>The current membership.</summary>
    public ClusterView Current => _current;

    /// <summary>Applies a change that <see cref="MembershipRules.Validate"/> has accepted.</summary>
    public void Apply(MemberChange change)
    {
        ClusterView next = MembershipRules.After(_current, change);
        ReplacementRecord? replacement = change.Kind == MemberChangeKind.Remove ? ReplacementRecord.Of(change.Context, next) : null;

        // Before the membership: whoever sees the removal must see its record.
        _replacement = replacement ?? _replacement;
        SetCurrent(next, persist: true);
        if (replacement is not null)
            _backend.Put(Bucket.MembersRemoved, Key(change.NodeId), replacement.ToBytes());
    }

    /// <summary>The member that an unfinished replacement may add; null if there is none.</summary>
    internal ClusterMember? Awaited => _replacement is { } record && record.IsOpenIn(_current) ? record.Successor : null;

    /// <summary>Sets a member's name and client URLs. Ignored for a removed member.</summary>
    /// <param name="id">The member.</param>
    /// <param name="name">Its name.</param>
    /// <param name="clientUrls">Its client URLs.</param>
    /// <param name="persist">False while an entry is replayed whose effects are stored already.</param>
    public void SetAttributes(ulong id, string name, IReadOnlyList<string> clientUrls, bool persist) =>
        SetCurrent(MembershipRules.AfterAttributes(_current, id, name, clientUrls), persist);

    /// <summary>
    /// Copies the members and removed members from a more reliable source of the same moment, and stores the differences. The database of
    /// etcd 3.5.0 to 3.5.19 contains members as they were added, without name, later URLs and promotion; the Raft snapshot and the log have
    /// the correct data.
    /// </summary>
    /// <returns>True if there were differences.</returns>
    public bool Correct(ClusterView truth) => SetCurrent(_current with { Members = truth.Members, Removed = truth.Removed }, persist: true);

    /// <summary>Sets the cluster version.</summary>
    public void SetClusterVersion(Version version, bool persist)
    {
        if (persist)
            _backend.Put(Bucket.Cluster, ClusterVersionKey, Encoding.UTF8.GetBytes(version.ToString(3)));
        _current = _current with { ClusterVersion = version };
    }

    /// <summary>Sets the start or end of a downgrade.</summary>
    public void SetDowngrade(DowngradeInfo info, bool persist)
    {
        if (persist)
            _backend.Put(Bucket.Cluster, DowngradeKey, MemberJson.Write(info));
        _current = _current with { Downgrade = info };
    }

    /// <summary>Replaces the data with that of another store, which was read from a leader's snapshot; apply thread.</summary>
    internal void Replace(MemberStore received)
    {
        Record.Replace(received.Record);
        _replacement = received._replacement;
        _current = received._current;
    }

    private static ClusterView Load(Backend backend, out ReplacementRecord? lastReplacement)
    {
        lastReplacement = null;
        using BackendRead read = backend.OpenRead();
        List<ClusterMember> members = new();
        BackendCursor cursor = read.Scan(Bucket.Members, []);
        while (cursor.MoveNext())
        {
            ulong id = Id(cursor.Key, "bucket members of the db file");
            ClusterMember member = MemberJson.ReadContext(cursor.Value.ToArray(), $"member {id:x} in bucket members of the db file").Member;
            if (member.Id != id)
                throw new CorruptionException("bucket members of the db file", 0, $"member {id:x} under its key", $"{member.Id:x}");
            members.Add(member);
        }

        List<ulong> removed = new();
        cursor = read.Scan(Bucket.MembersRemoved, []);
        while (cursor.MoveNext())
        {
            removed.Add(Id(cursor.Key, "bucket members_removed of the db file"));
            if (ReplacementRecord.Read(cursor.Value) is { } record && record.Removed > (lastReplacement?.Removed ?? 0))
                lastReplacement = record;
        }

        members.Sort(static (x, y) => x.Id.CompareTo(y.Id));
        removed.Sort();
        return new ClusterView(members, removed, LoadVersion(read), LoadDowngrade(read));
    }

    private static Version? LoadVersion(BackendRead read)
    {
        if (!read.TryGet(Bucket.Cluster, ClusterVersionKey, out ReadOnlySpan<byte> value))
            return null;
        string text = Encoding.UTF8.GetString(value);
        return Version.TryParse(text, out Version? version) && version.Build >= 0
            ? version
            : throw new CorruptionException("clusterVersion in bucket cluster of the db file", 0, "a version such as 3.5.0", text);
    }

    private static DowngradeInfo LoadDowngrade(BackendRead read) =>
        read.TryGet(Bucket.Cluster, DowngradeKey, out ReadOnlySpan<byte> value)
            ? MemberJson.ReadDowngrade(value.ToArray(), "downgrade in bucket cluster of the db file")
            : DowngradeInfo.None;

    private static ulong Id(ReadOnlySpan<byte> key, string where)
    {
        string text = Encoding.UTF8.GetString(key);
        return HexId.TryParse(text, out ulong id)
            ? id
            : throw new CorruptionException(where, 0, "a member id in hexadecimal", text);
    }

    private static byte[] Key(ulong id) => Encoding.UTF8.GetBytes(HexId.Text(id));

    /// <returns>True if anything has changed.</returns>
    private bool SetCurrent(ClusterView next, bool persist)
    {
        ClusterView before = _current;
        var gone = before.Members.Where(member => next.Find(member.Id) is null).ToList();
        var changed = next.Members.Where(member => before.Find(member.Id) is not { } known || !known.SameAs(member)).ToList();
        var removed = next.Removed.Where(id => !before.WasRemoved(id)).ToList();
        _current = next;
        if (persist)
        {
            foreach (ClusterMember member in gone)
                _backend.Delete(Bucket.Members, Key(member.Id));
            foreach (ClusterMember member in changed)
                _backend.Put(Bucket.Members, Key(member.Id), MemberJson.Write(member));
            foreach (ulong id in removed)
                _backend.Put(Bucket.MembersRemoved, Key(id), RemovedMark);
        }

        return gone.Count + changed.Count + removed.Count > 0;
    }
}
