using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Consensus;
using Tenet.Server.Healing;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Repair;

/// <summary>Gets a peer's database into a file beside this member's.</summary>
internal sealed class DatabaseFetch(LocalMember member, HealingStatus healing, IFileSystem files, PeerQuestions questions, Witnesses witnesses, PeerInbox inbox)
{
    /// <summary>The limit for one transfer. The member writes no Raft snapshot meanwhile.</summary>
    private static readonly TimeSpan TransferMax = TimeSpan.FromHours(1);

    /// <summary>What the others said during the last transfer. A donor may name several ranges, because a leader also sends snapshots.</summary>
    private readonly Dictionary<HistoryRange, Testimony> _early = [];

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
    public IEnumerable<ClusterMember> Lagging(PeerSurvey survey) => Sound(survey).Where(other => survey.Of(other)!.AppliedIndex < healing.Database.SnapshotIndex);

    /// <summary>Asks a member for its database and waits until it has arrived.</summary>
    /// <returns>Null if it does not come.</returns>
    public async Task<OfferedDatabase?> FetchAsync(ClusterMember donor)
    {
        PassOver();
        _early.Clear();
        (object? accepted, _) = await questions.FirstAsync(donor.PeerUrls, member.Options.RequestTimeout, RequestAsync, "a member does not send its database", member.StoppingToken);
        if (accepted is null)
            return null;
        long startedAt = member.Clock.GetTimestamp();
        int quietRounds = 0;
        await FollowAsync(donor);
        while (!await ArrivesAsync() && member.Clock.GetElapsedTime(startedAt) < TransferMax)
        {
            // The donor does not report a failure. It has failed if for a while it neither verifies nor sends anything.
            bool isUnderWay = await FollowAsync(donor) is { IsSending: true } || inbox.IsReceiving;
            quietRounds = isUnderWay ? 0 : quietRounds + 1;
            if (quietRounds == 2)
                break;
        }

        return TakeOffer();
    }

    /// <summary>Compares the hash of a received database with the others'. If they cannot tell any more, their hashes from the start of the transfer count.</summary>
    public async Task<Testimony> HearAsync(HashKvResult hash, ulong source)
    {
        Testimony present = await witnesses.HearAsync(hash);
        if (present.Confirms(source) != Confirmation.Unknown || !_early.TryGetValue(new HistoryRange(hash.CompactRevision, hash.Revision), out Testimony? early))
            return present;
        return present with { Others = [.. present.Others.Select(other => WithEarlyHash(other, early, hash))] };
    }

    /// <summary>Takes the newest database that has arrived, and deletes older ones.</summary>
    public OfferedDatabase? TakeOffer()
    {
        OfferedDatabase[] offers = [.. healing.Database.Offers.TakeAll()];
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

    /// <summary>A member that has found its own database damaged since is no witness.</summary>
    private static Witness WithEarlyHash(Witness other, Testimony early, HashKvResult received)
    {
        if (other is not { Hash: null, Standing.IsDamaged: false })
            return other;
        if (early.Others.FirstOrDefault(before => before.Member.Id == other.Member.Id)?.Hash is not { } hash)
            return other;
        return other with { Hash = hash == received.Equivalent ? received.Hash : hash };
    }

    private IEnumerable<ClusterMember> Sound(PeerSurvey survey) =>
        witnesses.Others.Where(other => other.Name.Length > 0 && survey.Of(other) is { Kind: PeerKind.Tenet, IsDamaged: false });

    private async Task<object> RequestAsync(IPeerClient client, string url, CancellationToken cancellation)
    {
        await client.RequestDatabaseAsync(url, member.MemberId, healing.Database.SnapshotIndex, cancellation);
        return url;
    }

    /// <summary>
    /// Gets the donor's standing, and the others' hashes of the revisions that it sends. Nobody can compute those after the next compaction, and a large
    /// transfer may always take longer than that.
    /// </summary>
    private async Task<PeerStanding?> FollowAsync(ClusterMember donor)
    {
        PeerStanding? standing = (await witnesses.SurveyAsync()).Of(donor);
        if (standing?.Sent is { } sent && !_early.ContainsKey(sent))
            _early[sent] = await witnesses.HearAsync(new HashKvResult(Hash: 0, sent.CompactRevision, sent.Revision));
        return standing;
    }

    /// <summary>Waits for an election timeout at most.</summary>
    private async Task<bool> ArrivesAsync()
    {
        for (int tick = 0; tick < member.Options.ElectionTicks && healing.Database.Offers.Count == 0; tick++)
            await Task.Delay(member.Options.HeartbeatInterval, member.Clock, member.StoppingToken);
        return healing.Database.Offers.Count > 0;
    }
}
