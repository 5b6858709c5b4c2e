using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Backends;
using Tenet.State.Members;

namespace Tenet.Server.Requests;

/// <summary>
/// Sends the database to followers that are too far behind. It is verified first: a follower that received a damaged one would lose its own data for it. If it
/// is damaged, another member has to lead, which then sends its database.
/// </summary>
internal sealed class SnapshotDispatch(LocalMember member, MemberStore members, MemberRequests requests, ConsensusInbox consensus)
{
    /// <summary>Takes the image and sends it with the message, or reports to Raft that it was not delivered.</summary>
    public void Send(InstallSnapshot message, BackendImage image) => _ = VerifyAndSendAsync(message, image);

    private async Task VerifyAndSendAsync(InstallSnapshot message, BackendImage image)
    {
        if (member.Healing.Damage is { } known)
        {
            Drop(message, image);
            await LeaveAsync(known);
            return;
        }

        try
        {
            await requests.LongReads.RunAsync(LongReads.Everything, () => Verify(image), member.StoppingToken);
        }
        catch (Exception failure) when (failure is IOException or RefusalException or OperationCanceledException)
        {
            Drop(message, image);
            if (failure is not CorruptionException)
                return;
            member.Healing.ReportDamage(failure.Message);
            await LeaveAsync(failure.Message);
            return;
        }

        member.Log.Info(
            "sending merged snapshot",
            new LogField("from", new MemberId(message.From)),
            new LogField("to", new MemberId(message.To)),
            new LogField("snapshot-index", message.Snapshot.Index),
            new LogField("bytes", image.Length),
            new LogField("size", ByteCounts.Format(image.Length)));
        member.Environment.Peers.Send(new OutgoingSnapshot(message, image));
    }

    private static bool Verify(BackendImage image)
    {
        image.Verify();
        return true;
    }

    private void Drop(InstallSnapshot message, BackendImage image)
    {
        image.Dispose();
        consensus.Reports.TryPost(new PeerReport.SnapshotEnded(new(message.To), Delivered: false));
    }

    /// <summary>Gives up leadership but keeps running, because the lagging follower may be needed for the quorum.</summary>
    private async Task LeaveAsync(string damage)
    {
        member.Log.Error("the database is damaged, so it is not sent to a follower", new LogField("damage", damage));

        // Of two voters, the other one is behind and cannot lead.
        if (member.State.IsLeader && members.Current.Voters.Count > 2)
            await requests.Leadership.LeaveAsync();
    }
}
