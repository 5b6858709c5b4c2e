using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Raft;
using Tenet.Raft.Wire;

namespace Tenet.Simulation.Checking;

/// <summary>
/// The cluster's log carried out on the model: what every member's state must be after each entry. Fed with each entry once, when the first
/// member applies it.
/// </summary>
internal sealed class ReferenceState(Func<TimeSpan> now)
{
    private readonly List<long> _revisions = [1];
    private readonly List<long> _logBytes = [0];
    private readonly Dictionary<long, LeaseLife> _alive = [];
    private readonly HashSet<(ulong Member, AlarmType Alarm)> _alarms = [];
    private readonly List<(ulong Index, AuthModel Model)> _auth = [(0, new AuthModel())];

    /// <summary>The key space.</summary>
    public KvModel Keys { get; } = new();

    public AppliedOnce Once { get; } = new();

    /// <summary>Every lease that ever was, in the order of the grants.</summary>
    public List<LeaseLife> Leases { get; } = [];

    /// <summary>Every compaction that was accepted: the entry and the revision.</summary>
    public List<(ulong Index, long Revision)> Compactions { get; } = [];

    /// <summary>The last entry carried out.</summary>
    public ulong Index => (ulong)_revisions.Count - 1;

    /// <summary>The last revision compacted to; −1 for none.</summary>
    public long CompactRevision => Compactions.Count == 0 ? -1 : Compactions[^1].Revision;

    public AuthModel Auth => _auth[^1].Model;

    /// <summary>The permissions after an entry, and all later ones.</summary>
    public IEnumerable<AuthModel> AuthSince(ulong index) => _auth.Skip(_auth.FindLastIndex(auth => auth.Index <= index)).Select(static auth => auth.Model);

    /// <summary>The revision after an entry.</summary>
    public long RevisionAt(ulong index) => _revisions[(int)index];

    /// <summary>The size of all entries after this one.</summary>
    public long BytesAfter(ulong index) => _logBytes[^1] - _logBytes[(int)index];

    /// <summary>Carries an entry out unless it has been already.</summary>
    public void Apply(in Entry entry)
    {
        if (entry.Index != Index + 1)
            return;
        if (entry.Type == EntryType.Normal && !entry.Data.IsEmpty)
            ApplyRequest(entry);
        else if (entry.Type == EntryType.ConfChange)
            Once.AddRequest(RaftCodec.ReadConfChange(entry.Data).Id ?? 0, entry.Index);
        _revisions.Add(Keys.Revision);
        _logBytes.Add(_logBytes[^1] + entry.Data.Length);
    }

    private void ApplyRequest(in Entry entry)
    {
        InternalRaftRequest request = InternalRaftRequest.Parser.ParseFrom(entry.Data.Span);
        ulong id = IdOf(request);
        Once.AddRequest(id, entry.Index);
        bool isRefused = IsRefusedByAlarm(request) || !TryApply(request, entry.Index);
        Once.AddWrite(entry, request, new AppliedWrite(entry.Index, id, Keys.Revision, isRefused));
    }

    /// <returns>False if a write of keys or leases is refused.</returns>
    private bool TryApply(InternalRaftRequest request, ulong index)
    {
        request.Put?.Value = Keys.Intern(request.Put.Value);
        if ((request.Put ?? request.DeleteRange ?? (IMessage?)request.Txn) is { } write)
            return TryWrite(request.Header, write);
        if (request.LeaseGrant is { } grant)
            return TryGrant(grant, index);
        if (request.LeaseRevoke is { } revoke)
            return TryRevoke(request.Header, revoke.ID, index);
        if (request.Compaction is { } compaction)
            return TryCompact(compaction.Revision, index);
        if (request.Alarm is { } alarm)
            Raise(alarm);
        else if (Auth.After(request) is var next && !ReferenceEquals(next, Auth))
            _auth.Add((index, next));
        return true;
    }

    private bool TryWrite(RequestHeader header, IMessage request)
    {
        if (!Auth.Applies(header, request))
            return false;
        Execution execution = ModelExecution.Run(Keys, request, Keys.Revision, _alive.ContainsKey, CompactRevision);
        if (execution.Changes.Count > 0)
            Keys.Append(execution.Changes);
        return execution.Refusal is null;
    }

    private bool TryCompact(long revision, ulong index)
    {
        if (revision <= CompactRevision || revision > Keys.Revision)
            return false;
        Compactions.Add((index, revision));
        return true;
    }

    private bool TryGrant(LeaseGrantRequest request, ulong index)
    {
        if (request.ID == 0 || request.TTL > 9_000_000_000 || _alive.ContainsKey(request.ID))
            return false;
        LeaseLife life = new(request.ID, request.TTL, index, now());
        _alive.Add(request.ID, life);
        Leases.Add(life);
        return true;
    }

    private bool TryRevoke(RequestHeader header, long id, ulong index)
    {
        ByteString[] keys = [.. Keys.Keys.Where(key => Keys.Find(key, Keys.Revision)?.Lease == id)];
        if (!Auth.Revokes(header, keys) || !_alive.Remove(id, out LeaseLife? life))
            return false;
        life.EndedIndex = index;
        life.EndedAt = now();
        if (keys.Length > 0)
            Keys.Append([.. keys.Select(key => new Event { Type = Event.Types.EventType.Delete, Kv = new KeyValue { Key = key, ModRevision = Keys.Revision + 1 } })]);
        return true;
    }

    private void Raise(AlarmRequest request)
    {
        if (request.Action == AlarmRequest.Types.AlarmAction.Activate)
            _alarms.Add((request.MemberID, request.Alarm));
        else if (request.Action == AlarmRequest.Types.AlarmAction.Deactivate)
            _alarms.Remove((request.MemberID, request.Alarm));
    }

    private bool IsRefusedByAlarm(InternalRaftRequest request)
    {
        if (_alarms.Count == 0)
            return false;
        if (_alarms.Any(static alarm => alarm.Alarm == AlarmType.Corrupt))
        {
            return request.Put is not null || request.DeleteRange is not null || request.Txn is not null || request.Compaction is not null
                || request.LeaseGrant is not null || request.LeaseRevoke is not null;
        }

        return request.Put is not null || request.LeaseGrant is not null || (request.Txn is { } txn && Puts(txn));
    }

    private static ulong IdOf(InternalRaftRequest request) => request.Header?.ID ?? request.ID;

    private static bool Puts(TxnRequest request) =>
        request.Success.Concat(request.Failure).Any(static operation =>
            operation.RequestPut is not null || (operation.RequestTxn is { } nested && Puts(nested)));
}
