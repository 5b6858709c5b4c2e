using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.State.Alarms;

namespace Tenet.Server.Features.Repair;

/// <summary>Sends this member's database to a member that asks. Any thread.</summary>
internal sealed class DatabaseDonor(LocalMember member, IEngineView state, IHealing healing, MemberData data, ApplyInbox apply)
{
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
        if (healing.Database.Damage is not null || !healing.Serves || data.Alarms.All.Contains(new Alarm(member.MemberId, AlarmType.Corrupt)))
            return PeerErrors.DonorInDoubt;
        if (state.AppliedIndex < Math.Max(index, 1))
            return PeerErrors.DonorBehind;
        return data.Backend.SendsUnderWay > 0 ? PeerErrors.DonorBusy : null;
    }
}
