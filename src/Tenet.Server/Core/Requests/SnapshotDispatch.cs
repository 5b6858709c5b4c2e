using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Backends;

namespace Tenet.Server.Requests;

/// <summary>
/// Sends the database to followers that are too far behind. It is verified first: a follower that received a damaged one would lose its own data for it. If it
/// is damaged, another member has to lead, which then sends its database.
/// </summary>
internal sealed class SnapshotDispatch(LocalMember member, IHealing healing, IPeerTransport peers, MemberRequests requests, ConsensusInbox consensus)
{
    /// <summary>Takes the image and sends it with the message, or reports to Raft that it was not delivered.</summary>
    public void Send(InstallSnapshot message, BackendImage image) => _ = VerifyAndSendAsync(message, image);

    private async Task VerifyAndSendAsync(InstallSnapshot message, BackendImage image)
    {
        if (healing.Database.Damage is { } known)
        {
            image.Dispose();
            await RefuseAsync(message, known);
            return;
        }

        try
        {
            await requests.WholeReads.RunAsync(image.Verify, account: null, member.StoppingToken);
        }
        catch (CorruptionException damage)
        {
            image.Dispose();
            healing.Database.ReportDamage(damage.Message);
            await RefuseAsync(message, damage.Message);
            return;
        }
        catch (Exception failure) when (failure is IOException or RefusalException or OperationCanceledException)
        {
            image.Dispose();
            ReportUndelivered(message);
            return;
        }

        member.Log.Info(
            "sending merged snapshot",
            new LogField("from", new MemberId(message.From)),
            new LogField("to", new MemberId(message.To)),
            new LogField("snapshot-index", message.Snapshot.Index),
            new LogField("bytes", image.Length),
            new LogField("size", ByteCounts.Format(image.Length)));
        peers.Send(new OutgoingSnapshot(message, image));
    }

    private void ReportUndelivered(InstallSnapshot message) => consensus.Reports.TryPost(new PeerReport.SnapshotEnded(new(message.To), Delivered: false));

    /// <summary>The member gives up its leadership but keeps running, because the lagging follower may be needed for the quorum.</summary>
    private async Task RefuseAsync(InstallSnapshot message, string damage)
    {
        if (healing.Database.ReportOwed())
            member.Log.Error("the database is damaged, so it is not sent to a follower", new LogField("to", new MemberId(message.To)), new LogField("damage", damage));

        // Raft asks again at the next heartbeat after the report.
        await Task.Delay(member.Options.ElectionTimeout, member.Clock, member.StoppingToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        ReportUndelivered(message);
    }
}
