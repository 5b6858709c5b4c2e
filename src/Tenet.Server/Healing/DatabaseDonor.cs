using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Alarms;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>Tells peers about this member's data, and sends its database to a member that asks. Any thread.</summary>
internal sealed class DatabaseDonor(LocalMember member, EngineState state, HealingStatus healing, MemberData data, ApplyInbox apply)
{
    /// <summary>Until the member has applied this again, its list may lack a name that it knew before its restart.</summary>
    private readonly ulong _committedAtStart = state.CommittedIndex;

    public PeerStanding Standing(HealingPeer? asker)
    {
        if (asker is not null)
            healing.Peers.Add(asker);
        return new PeerStanding
        {
            Kind = PeerKind.Tenet,
            MemberId = member.MemberId,
            ClusterId = member.ClusterId,

            // Read in this order: the members include what is applied, and the position includes every change in them.
            HasForgotten = healing.IsMute || healing.Note is not null,
            AppliedIndex = state.AppliedIndex,
            Members = state.AppliedIndex >= _committedAtStart ? data.Members.Current.Members : [],
            Position = state.Position,
            Awaited = data.Members.Awaited,
            RecordVersion = ClusterRecordStore.FormatVersion,
            RecordRevision = data.Members.Record.Current?.Revision ?? 0,
            IsDefragmenting = state.ClaimsDefragmentation || data.Backend.IsDefragmenting,
            Heals = member.Options.SelfHeal,
            IsDamaged = healing.Damage is not null || !healing.Serves,
            IsStarting = healing.IsStarting,
            IsSending = data.Backend.SendsUnderWay > 0,
            Sent = state.Sent,
            DatabaseBytes = data.Backend.Size,
            IsStandby = member.Options.IsStandby && data.Members.Current.Find(member.MemberId) is not { IsLearner: false },
            Markers = state.History,
            History = healing.Lineage.History,
            IsIndependent = healing.Lineage.IsIndependent,
        };
    }

    /// <summary>
    /// Sends the database as a leader sends a snapshot, but without a term. It goes to the member's listed peer URLs, so asking gives nobody else
    /// the data.
    /// </summary>
    /// <exception cref="RefusalException">This member cannot send it now.</exception>
    public void Send(ulong to, ulong index)
    {
        if (Refusal(to, index) is { } refusal)
            throw refusal.ToException();
        if (!apply.SnapshotDemands.TryPost(new InstallSnapshot(to, member.MemberId, 0, new Snapshot(index, 0, ConfState.Empty, default))))
            throw EtcdErrors.TooManyRequests.ToException();
    }

    private EtcdError? Refusal(ulong to, ulong index)
    {
        if (to == member.MemberId || data.Members.Current.Find(to) is null)
            return PeerErrors.UnknownPeer;
        if (healing.Damage is not null || !healing.Serves || data.Alarms.All.Contains(new Alarm(member.MemberId, AlarmType.Corrupt)))
            return PeerErrors.DonorInDoubt;
        if (state.AppliedIndex < Math.Max(index, 1))
            return PeerErrors.DonorBehind;
        return data.Backend.SendsUnderWay > 0 ? PeerErrors.DonorBusy : null;
    }
}
