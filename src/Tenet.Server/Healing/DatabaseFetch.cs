using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Consensus;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>Gets a peer's database into a file beside this member's.</summary>
internal sealed class DatabaseFetch(LocalMember member, HealingStatus healing, IFileSystem files, PeerQuestions questions, Witnesses witnesses, PeerInbox inbox)
{
    /// <summary>The limit for one transfer. The member writes no Raft snapshot meanwhile.</summary>
    private static readonly TimeSpan TransferMax = TimeSpan.FromHours(1);

    private int _turn;

    public Witnesses Witnesses => witnesses;

    /// <summary>The member whose database to ask for; null if there is none. After each fetch it is another one, in case one of them is wrong.</summary>
    public ClusterMember? NextDonor(PeerSurvey survey)
    {
        ClusterMember[] donors = [.. Sound(survey).Except(Lagging(survey))];
        return donors.Length == 0 ? null : donors[_turn % donors.Length];
    }

    /// <summary>Makes another member the next donor.</summary>
    public void PassOver() => _turn++;

    /// <summary>The members with a sound database that this member's log does not continue, because it begins later.</summary>
    public IEnumerable<ClusterMember> Lagging(PeerSurvey survey) => Sound(survey).Where(other => survey.Of(other)!.AppliedIndex < healing.SnapshotIndex);

    /// <summary>Asks a member for its database and waits until it has arrived.</summary>
    /// <returns>Null if it does not come.</returns>
    public async Task<OfferedDatabase?> FetchAsync(ClusterMember donor)
    {
        PassOver();
        (object? accepted, _) = await questions.FirstAsync(donor.PeerUrls, member.Options.RequestTimeout, RequestAsync, "a member does not send its database", member.StoppingToken);
        if (accepted is null)
            return null;
        long startedAt = member.Clock.GetTimestamp();
        int quietRounds = 0;
        while (!await ArrivesAsync() && member.Clock.GetElapsedTime(startedAt) < TransferMax)
        {
            // The donor does not report a failure. It has failed if for a while it neither verifies nor sends anything.
            bool isUnderWay = (await witnesses.SurveyAsync()).Of(donor) is { IsSending: true } || inbox.IsReceiving;
            quietRounds = isUnderWay ? 0 : quietRounds + 1;
            if (quietRounds == 2)
                break;
        }

        return TakeOffer();
    }

    /// <summary>Takes the newest database that has arrived, and deletes older ones.</summary>
    public OfferedDatabase? TakeOffer()
    {
        OfferedDatabase[] offers = [.. healing.Offers.TakeAll()];
        foreach (OfferedDatabase older in offers.Where(offer => offer.Path != offers[^1].Path))
            Discard(older);
        return offers.LastOrDefault();
    }

    public void Discard(OfferedDatabase offer)
    {
        try
        {
            healing.ChangeFiles(() => files.DeleteFile(offer.Path));
        }
        catch (IOException failure) when (failure is not CorruptionException)
        {
            member.Log.Warn("failed to delete a received database", new LogField("path", offer.Path), new LogField("error", failure.Message));
        }
    }

    private IEnumerable<ClusterMember> Sound(PeerSurvey survey) =>
        witnesses.Others.Where(other => other.Name.Length > 0 && survey.Of(other) is { Kind: PeerKind.Tenet, IsDamaged: false });

    private async Task<object> RequestAsync(IPeerClient client, string url, CancellationToken cancellation)
    {
        await client.RequestDatabaseAsync(url, member.MemberId, healing.SnapshotIndex, cancellation);
        return url;
    }

    /// <summary>Waits for an election timeout at most.</summary>
    private async Task<bool> ArrivesAsync()
    {
        for (int tick = 0; tick < member.Options.ElectionTicks && healing.Offers.Count == 0; tick++)
            await Task.Delay(member.Options.HeartbeatInterval, member.Clock, member.StoppingToken);
        return healing.Offers.Count > 0;
    }
}
