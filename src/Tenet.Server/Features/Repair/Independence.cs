using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Server.Healing;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Tasks;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Repair;

/// <summary>
/// Makes a sound member a witness (<see cref="Lineage"/>): it takes the cluster's history number, and compares its database with those of all members.
/// That happens after the first start, after a start that could not compare with every peer, and whenever the database was copied from another member.
/// </summary>
internal sealed class Independence(LocalMember member, IEngineView state, HealingStatus healing, Witnesses witnesses) : IHealingTask
{
    /// <summary>Pauses after a round that asked something, because a comparison makes a member of etcd read its whole database.</summary>
    private readonly Backoff _rounds = new(member.Clock, member.Options.ElectionTimeout / 2, TimeSpan.FromMinutes(10));

    public bool IsNeeded => (!healing.Lineage.IsIndependent || witnesses.OwesComparison) && witnesses.HasOthers;

    public HealingState? FirstState => HealingState.Healthy;

    public Backoff Pace { get; } = new(member.Clock, member.Options.ElectionTimeout / 2, TimeSpan.FromSeconds(5));

    public async Task RunAsync()
    {
        bool hasHistory = healing.Lineage.History != 0;
        if (!_rounds.IsDue || state.Lead == 0 || (hasHistory && !witnesses.Others.All(witnesses.IsConnected)))
            return;
        PeerSurvey survey = await witnesses.SurveyAsync();

        // A member that has joined must not look like one of another cluster until all members are sound at once.
        if (!hasHistory && survey.Standings.FirstOrDefault(peer => peer.MemberId == state.Lead) is { History: not 0 } leader)
            healing.ChangeLineage(lineage => lineage with { History = leader.History });

        // A peer that starts may bring the number of another history. If this member took it, nothing would keep that peer out at its next start.
        if (!witnesses.Others.All(other => survey.Of(other) is { IsDamaged: false, IsStarting: false }))
            return;
        ulong? history = SharedHistory([.. survey.Standings.Where(static peer => peer.Heals)]);
        if ((history is not null || witnesses.OwesComparison) && await CompareAsync(history))
            _rounds.Reset();
        else
            _rounds.Wait();
    }

    /// <summary>Takes the number that most members have. Where nobody has one, it is the hash of the oldest marker.</summary>
    /// <returns>Null until every member has a number. From then on, peers without one belong to another history.</returns>
    private ulong? SharedHistory(PeerStanding[] healers)
    {
        ulong[] known = [.. healers.Select(static peer => peer.History).Append(healing.Lineage.History).Where(static history => history != 0)];
        ulong common = known.CountBy(static history => history).OrderByDescending(static count => count.Value).ThenBy(static count => count.Key)
            .Select(static count => count.Key).Concat(state.History.Markers.Select(static marker => marker.Hash)).FirstOrDefault();
        if (healing.Lineage.History == 0)
            healing.ChangeLineage(lineage => lineage with { History = common });
        return healers.Any(peer => peer.History == common) && healers.All(static peer => peer.History != 0) ? common : null;
    }

    private async Task<bool> CompareAsync(ulong? history)
    {
        // Read before the hash: a database that is put in place meanwhile has a higher index, and stays unconfirmed.
        ulong index = state.AppliedIndex;
        HashKvResult own = await witnesses.OwnHashAsync();
        Testimony testimony = await witnesses.HearAsync(own);
        if (witnesses.OwesComparison)
            FinishStart(testimony, own.Revision);
        if (!testimony.IsUnanimous || history is null)
            return false;
        healing.ChangeLineage(lineage => lineage with { History = history.Value, ComparedAt = index });
        return healing.Lineage.IsIndependent;
    }

    private void FinishStart(Testimony testimony, long revision)
    {
        witnesses.OwesComparison = testimony.Others.Any(static other => other.Hash is null);
        if (testimony.IsOutvoted)
            witnesses.StopServing(Testimony.Outvoted(revision));
        else if (testimony.Confirms(member.MemberId) == Confirmation.Disputed)
            member.Log.Error(HashVerdict.NoMajorityAdvice);
    }
}
