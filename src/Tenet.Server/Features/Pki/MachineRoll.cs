using System.Security.Cryptography;
using System.Text;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Features.Pki;

/// <summary>Keeps the machines of the cluster's record in step with its members (docs/spec/cluster-record.md).</summary>
internal sealed class MachineRoll(LocalMember member, IEngineView state, IPeerTransport peers, MemberData data, CaRecord records)
{
    /// <summary>How long a machine has to start after its admission, and how long an expired token is known as such.</summary>
    public const long GraceSeconds = 7 * 24 * 3600;

    private long Now => member.Clock.GetUtcNow().ToUnixTimeSeconds();

    /// <summary>The record as this member has applied it; null if it has none.</summary>
    public ClusterRecord? Applied => records.Applied;

    /// <summary>False for a machine whose member was removed, or that has not come in time.</summary>
    public bool Counts(RecordedMachine machine) => (machine.AwaitedUntil > Now && !machine.WasAdded) || IsMember(machine);

    /// <summary>True if the machine has had a member, and has none now. No clock decides that.</summary>
    public bool WasRemoved(RecordedMachine machine) => (machine.AwaitedUntil == 0 || machine.WasAdded) && !IsMember(machine);

    /// <summary>Drops every machine that is no member. One that was only admitted shows in no member list, and could still fetch the record.</summary>
    public void KeepOnlyMembers(ClusterRecord record) => record.Machines.Drop(machine => !IsMember(machine));

    /// <summary>Gets the record, once a quorum has confirmed that this member still is one.</summary>
    /// <exception cref="RefusalException">That is not confirmed.</exception>
    public async Task<ClusterRecord> ConfirmAsync(CancellationToken cancellation)
    {
        ClusterRecord record = await records.ReadAsync(cancellation);
        RequireMember();
        return record;
    }

    /// <summary>Expects a machine that has shown a token. The leader adds it as a learner when it runs.</summary>
    /// <exception cref="RefusalException">It is refused.</exception>
    public async Task<ClusterRecord> AdmitAsync(JoinRequest request, Func<Task> announce, CancellationToken cancellation)
    {
        if (request.Machine is not { Name.Length: > 0, Key.Length: > 0 } asked || !Uri.TryCreate(asked.PeerUrl, UriKind.Absolute, out Uri? url) || url.Scheme != "https")
            throw PkiErrors.BadMachine.ToException();
        RecordedMachine machine = new() { Name = asked.Name, PeerUrl = asked.PeerUrl, Key = asked.Key, Revokes = asked.Revokes, Standby = asked.Standby, AwaitedUntil = Now + GraceSeconds };

        // Only the holder of a token may make the audit log wait for the disk.
        RequireValid(request, await records.ReadAsync(cancellation));
        await announce();
        ClusterRecord admitted = await records.ChangeAsync(Admit, cancellation);
        member.Log.Warn("a machine was admitted to the cluster", new("name", machine.Name), new("peer-url", machine.PeerUrl), new LogField("token-id", request.TokenId));
        return admitted;

        void Admit(ClusterRecord record)
        {
            RequireValid(request, record);
            record.Machines.Drop(other => other.AwaitedUntil != 0 && other.Key == request.FormerKey);
            machine.Name = request.OtherName.Length > 0 && HasNamesake(record, asked) ? request.OtherName : asked.Name;
            RequireFree(machine);
            RequirePlace(machine, record);
            Put(record, machine);
        }
    }

    /// <summary>Writes this machine's entry if it has changed. The leader also drops what is over. Nothing is asked of the cluster while all is in order.</summary>
    /// <exception cref="RefusalException">A change is refused.</exception>
    public async Task KeepAsync(RecordedMachine own, ClusterRecord newest, CancellationToken cancellation)
    {
        // A standby that has taken over keeps its flag for the way back.
        if (own.Standby && data.Members.Current.Find(member.MemberId) is { IsLearner: false })
            own = new RecordedMachine(own) { Standby = false };
        ClusterRecord wanted = newest.Clone();
        Keep(wanted);
        if (!wanted.Equals(Applied))
            await records.ChangeAsync(Keep, cancellation);

        void Keep(ClusterRecord record)
        {
            RequireMember();
            Put(record, WithLastMove(own, record));
            if (state.IsLeader)
                Tidy(record);
        }
    }

    private static bool Is(ClusterMember? listed, RecordedMachine machine) =>
        listed is not null && (listed.PeerUrls.Contains(machine.PeerUrl) || (listed.Name == machine.Name && machine.AwaitedUntil == 0));

    private void Put(ClusterRecord record, RecordedMachine machine)
    {
        if (record.Machines.Contains(machine))
            return;

        // A member may move to the address that another has left, before that one has said where it is.
        bool HasLeft(RecordedMachine other) => machine.AwaitedUntil == 0 && other.Name != machine.Name && data.Members.Current.Members.Any(listed => listed.Name == other.Name);
        record.Machines.Drop(other => other.PeerUrl == machine.PeerUrl && !HasLeft(other));
        record.Machines.Drop(other => other.HasKey(machine.Key) && (other.Name == machine.Name || other.AwaitedUntil != 0));
        record.Machines.Add(machine);
        record.FormerPeerUrls.Remove(machine.PeerUrl);
    }

    private RecordedMachine WithLastMove(RecordedMachine own, ClusterRecord record) => record.MachineWith(own.Key, own.Name) switch
    {
        null => own,
        var was when was.PeerUrl == own.PeerUrl => new(own) { MovedFrom = was.MovedFrom, MovedMillis = was.MovedMillis },
        var was => new(own) { MovedFrom = was.PeerUrl, MovedMillis = member.Clock.GetUtcNow().ToUnixTimeMilliseconds() },
    };

    private bool IsMember(RecordedMachine machine) => data.Members.Current.Members.Append(data.Members.Awaited).Any(listed => Is(listed, machine));

    private void RequireMember()
    {
        if (data.Members.Current.Find(member.MemberId) is null)
            throw EtcdErrors.MemberNotFound.ToException();
    }

    private void RequireValid(JoinRequest request, ClusterRecord record)
    {
        RecordedToken? token = record.Tokens.FirstOrDefault(token => token.Id == request.TokenId);
        if (token is null || !CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(records.Keys.Open(token.Secret)), Encoding.UTF8.GetBytes(request.TokenSecret)))
            throw PkiErrors.TokenUnknown.ToException();
        if (token.Expires <= Now)
            throw PkiErrors.TokenExpired.ToException();
    }

    private bool Runs(ClusterMember listed) => listed.Id == member.MemberId || peers.ConnectedSince(listed.Id) is not null;

    /// <summary>A member that is down does not count. The new machine is probably its replacement, so a person is told to remove it.</summary>
    private bool HasNamesake(ClusterRecord record, RecordedMachine asked) =>
        record.Machines.Any(other => other.Name == asked.Name && other.PeerUrl != asked.PeerUrl && other.Key != asked.Key && other.AwaitedUntil > Now)
        || data.Members.Current.Members.Any(listed => listed.Name == asked.Name && !listed.PeerUrls.Contains(asked.PeerUrl) && Runs(listed));

    /// <summary>A machine that was set up anew may take the place of a member that does not run. The healing then replaces that one.</summary>
    private void RequireFree(RecordedMachine machine)
    {
        bool IsInTheWay(ClusterMember listed) => listed.PeerUrls.Contains(machine.PeerUrl) ? Runs(listed) : listed.Name == machine.Name;
        if (data.Members.Current.Members.FirstOrDefault(IsInTheWay) is { } other)
            throw PkiErrors.MachineTaken(other.Name, string.Join(',', other.PeerUrls), other.HexId).ToException();
    }

    /// <summary>A standby never gives its place up, so this machine would wait for ever.</summary>
    private void RequirePlace(RecordedMachine machine, ClusterRecord record)
    {
        ClusterView view = data.Members.Current;
        int standbys = view.Members.Count(listed => listed.IsLearner && record.Machines.Any(other => other.Standby && Is(listed, other)));
        bool needsPlace = !IsMember(machine) && (machine.Standby || view.Voters.Count == 1);
        if (needsPlace && standbys > 0 && standbys >= member.Options.MaxLearners)
            throw PkiErrors.NoPlaceBesideStandby.ToException();
    }

    private void Tidy(ClusterRecord record)
    {
        record.Machines.Drop(machine => !Counts(machine));
        record.Tokens.Drop(token => token.Expires + GraceSeconds < Now);

        // Nobody can tell whether a user's new files are in use yet. So a CA that has signed for a user is retired only by a person.
        if (record.OldCa is { Users.Count: 0 } old && record.AbsentCas.All(absent => absent.Pin != old.Pin) && !MembersOnOldCa(record).Any())
            record.OldCa = null;
        if (record.Ca.Key.KeyId != records.Keys.CurrentId && record.Machines.All(machine => machine.ArchiveKeyIds.Contains(records.Keys.CurrentId)))
            Reseal(record);
    }

    /// <summary>The members that have not reported certificates of the present CA.</summary>
    public IEnumerable<ClusterMember> MembersOnOldCa(ClusterRecord record) =>
        data.Members.Current.Members.Where(listed => !record.Machines.Any(machine => Is(listed, machine) && machine.Ca == record.Ca.Pin));

    /// <summary>Follows a rotation of the archive's key, so that the old key can go.</summary>
    private void Reseal(ClusterRecord record)
    {
        record.Ca.Key = records.Keys.Seal(records.Keys.Open(record.Ca.Key));
        foreach (RecordedToken token in record.Tokens)
            token.Secret = records.Keys.Seal(records.Keys.Open(token.Secret));
    }
}
