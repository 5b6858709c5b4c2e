using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.Server.Errors;
using Tenet.Server.Healing;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.Server.Tasks;
using Tenet.State.Alarms;
using Tenet.State.Members;
using ClusterMember = Tenet.State.Members.ClusterMember;

namespace Tenet.Server.Features.Repair;

/// <summary>
/// Replaces a member that has lost its log by a new one at the same URLs (docs/adr/0014). A request may be repeated at any point, also at another
/// member: what is left to do follows from the replicated state alone.
/// </summary>
/// <param name="member">The member that was asked.</param>
/// <param name="healing">What is wrong with its data.</param>
/// <param name="transport">Its connections to the others.</param>
/// <param name="questions">Asks the other members.</param>
/// <param name="witnesses">Compares its data with that of the others.</param>
/// <param name="data">Its state.</param>
/// <param name="requests">Its request path.</param>
/// <param name="change">Replicates a change of the membership, and waits until it is in force here.</param>
internal sealed class ReplacementSponsor(
    LocalMember member,
    HealingStatus healing,
    IPeerTransport transport,
    PeerQuestions questions,
    Witnesses witnesses,
    MemberData data,
    MemberRequests requests,
    Func<ConfChangeType, MemberId, byte[], Task> change)
{
    private readonly ReconfigurationChecks _checks = new(member, transport, data.Members);

    /// <exception cref="RefusalException">
    /// With <see cref="EtcdErrors.MemberNotFound"/> if an operator has removed the member, and with <see cref="StatusCode.AlreadyExists"/> if another
    /// process has its peer URLs. After any other refusal, asking again may help.
    /// </exception>
    public async ValueTask<PeerReplacement> ReplaceAsync(LostMember lost, CancellationToken cancellation)
    {
        if (lost.ClusterId != 0 && lost.ClusterId != member.ClusterId)
            throw PeerErrors.OtherCluster.ToException();
        await CatchUpAsync(cancellation);
        ClusterMember? place = data.Members.Current.Find(lost.Id) ?? At(lost.PeerUrls);
        if (place is not null && HasRunAs(lost, place))
            await RemoveAsync(place, lost, cancellation);
        IReadOnlyList<string> urls = place?.PeerUrls ?? lost.PeerUrls;
        if (data.Members.Awaited is { } awaited && awaited.PeerUrls.Intersect(urls).Any())
            await AddAsync(awaited, lost, cancellation);

        // A member that has started cannot be the one that asks.
        if (At(urls) is not { Name.Length: 0 } successor)
            throw EtcdErrors.MemberNotFound.ToException();
        if (successor.Id == place?.Id && HasRunAs(lost, place))
            throw PeerErrors.NotRemovedYet.ToException();
        await ClearAlarmsOfRemovedAsync();
        return new PeerReplacement(successor.Id, member.ClusterId, data.Members.Current.Members);
    }

    /// <summary>True if the process that asks has run, or may have run, as this member. Then this ID has forgotten something, and must go.</summary>
    private static bool HasRunAs(LostMember lost, ClusterMember place)
    {
        if (lost.Id == 0)
            return place.Name.Length > 0 || !lost.IsEmpty;

        // The data of an earlier ID comes back if its disk was mounted late. A successor may have run in the directory under the mount point, and
        // voted before its name was known.
        return lost.Id == place.Id || Succession.After(lost.Id).Contains(place.Id);
    }

    private async Task CatchUpAsync(CancellationToken cancellation)
    {
        try
        {
            await requests.Reads.WaitAsync(cancellation);
        }
        catch (RefusalException refusal)
        {
            throw PeerErrors.NoQuorumWithout(refusal.Message).ToException();
        }
    }

    private async Task RemoveAsync(ClusterMember old, LostMember lost, CancellationToken cancellation)
    {
        await RequireAtUrlsAsync(old, lost, cancellation);
        _checks.RequireReplaceable(old);
        RequireNoOtherReplacement();
        await RequireConfirmedDataAsync(old);
        ClusterView cluster = data.Members.Current;
        ulong id = Succession.After(old.Id).First(next => !cluster.WasRemoved(next) && cluster.Find(next) is null);
        if (!await LeaveRequest.TakeAsync(healing.Leaves, requests.Proposals, old))
            throw PeerErrors.OtherMemberHeals.ToException();

        // The comparison may have taken long, and the removal cannot be undone.
        await RequireAtUrlsAsync(old, lost, cancellation);
        _checks.RequireReplaceable(old);
        member.Log.Warn("a member has lost its data and is replaced", new LogField("replaced-member-id", new MemberId(old.Id)), new LogField("peer-urls", old.PeerUrls));
        await ChangeAsync(ConfChangeType.RemoveNode, old.Id, new ClusterMember(id, old.PeerUrls, old.IsLearner, "", []), doneAlready: EtcdErrors.MemberNotFound);
    }

    private async Task AddAsync(ClusterMember successor, LostMember lost, CancellationToken cancellation)
    {
        await RequireAtUrlsAsync(successor, lost, cancellation);
        await ChangeAsync(successor.IsLearner ? ConfChangeType.AddLearnerNode : ConfChangeType.AddNode, successor.Id, successor, doneAlready: EtcdErrors.MemberExists);
    }

    private async Task ChangeAsync(ConfChangeType type, ulong id, ClusterMember successor, EtcdError doneAlready)
    {
        try
        {
            await change(type, new MemberId(id), MemberJson.Write(successor));
        }
        catch (RefusalException refusal) when (refusal.Error == doneAlready)
        {
            // An earlier request, or an operator, was faster. The replicated state shows which.
        }
    }

    /// <summary>Calls back, so that a second process with the same flags cannot take the place of a member that is restarting.</summary>
    private async Task RequireAtUrlsAsync(ClusterMember place, LostMember lost, CancellationToken cancellation)
    {
        if (lost.Process == 0)
            return;
        (PeerStanding? there, Exception? failure) = await questions.FirstAsync(
            place.PeerUrls, member.Options.RequestTimeout, static (client, url, token) => client.GetStandingAsync(url, null, token), null, cancellation);
        if (there is null)
            throw PeerErrors.AskerUnreachable(failure?.Message).ToException();
        if (there.Process != lost.Process)
            throw PeerErrors.PlaceTaken(string.Join(',', place.PeerUrls)).ToException();
    }

    /// <summary>Any removal ends the permit of an unfinished replacement. That one goes first, as long as its member still asks.</summary>
    private void RequireNoOtherReplacement()
    {
        HealingPeers peers = healing.Peers;
        bool mayStillAsk = !peers.IsComplete || peers.All.Any(peer => data.Members.Current.Members.All(listed => listed.Name != peer.Name));
        if (data.Members.Awaited is not null && mayStillAsk)
            throw PeerErrors.OtherReplacementRuns.ToException();
    }

    /// <summary>The new member gets a copy of one of the others' databases, and the old data is set aside. So the others must agree first.</summary>
    private async Task RequireConfirmedDataAsync(ClusterMember old)
    {
        Testimony testimony = await witnesses.HearAsync(await OwnHashAsync());
        testimony = testimony with { Others = [.. testimony.Others.Select(other => other.Member.Id == old.Id ? other with { LacksDatabase = true } : other)] };
        switch (testimony.Confirms(member.MemberId))
        {
            case Confirmation.Disputed:
                throw PeerErrors.DataDisputed(HashVerdict.NoMajorityAdvice).ToException();
            case Confirmation.Unknown:
                throw PeerErrors.DataUnconfirmed.ToException();
        }
    }

    private async Task<State.Mvcc.HashKvResult> OwnHashAsync()
    {
        try
        {
            return healing.Database.Damage is null ? await witnesses.VerifiedHashAsync() : throw PeerErrors.SponsorDamaged.ToException();
        }
        catch (CorruptionException damage)
        {
            healing.Database.ReportDamage(damage.Message);
            throw PeerErrors.SponsorFoundDamage(damage.Message).ToException();
        }
    }

    /// <summary>Clears the CORRUPT alarms of all members that are gone, also those that an earlier request did not get to.</summary>
    private async ValueTask ClearAlarmsOfRemovedAsync()
    {
        foreach (Alarm alarm in data.Alarms.Get(AlarmType.Corrupt).Where(alarm => data.Members.Current.WasRemoved(alarm.MemberId)))
        {
            AlarmRequest request = new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = alarm.MemberId, Alarm = AlarmType.Corrupt };
            await requests.ReplicateAsync("Alarm", new InternalRaftRequest { Alarm = request }, null);
        }
    }

    private ClusterMember? At(IReadOnlyList<string> peerUrls) => data.Members.Current.Members.FirstOrDefault(listed => listed.PeerUrls.Intersect(peerUrls).Any());
}
