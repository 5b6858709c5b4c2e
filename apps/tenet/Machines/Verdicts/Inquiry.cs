using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Machines;

/// <summary>One round of questions to other machines. It gathers the evidence for a verdict, and changes nothing.</summary>
internal sealed class Inquiry(Machine machine, ClusterRecord own, TimeProvider clock, CancellationToken cancellation)
{
    private static readonly TimeSpan BusyTimeout = TimeSpan.FromSeconds(8);

    private readonly RecordedMachine _identity = machine.Identity();
    private readonly Claim[] _successions = [.. own.Successions.Select(Claim.Own)];

    private RecordedMachine Recorded => own.MachineWith(_identity.Key, _identity.Name) ?? _identity;

    /// <summary>The claim of this machine's last move, unless another machine of the cluster has that address.</summary>
    private Claim? MoveFrom(string url) =>
        url == Recorded.MovedFrom && own.Machines.All(other => other.PeerUrl != url) ? Claim.Own(new RecordedSuccession { TimeMillis = Recorded.MovedMillis }) : null;

    /// <param name="urls">Where to ask.</param>
    /// <param name="heard">The claims that peers have passed on.</param>
    /// <param name="stored">The last verdict.</param>
    public async Task<Evidence> GatherAsync(IEnumerable<string> urls, IEnumerable<Claim> heard, Verdict stored)
    {
        Dispute[] met = await AskAsync(urls, MoveFrom);
        Answer[] peers = [.. met.Where(IsPeer).Select(static one => one.Source!)];

        // The old CA's word can end a drill, but it supersedes nobody.
        IEnumerable<Dispute> disputes = met
            .Where(static one => one.Theirs is null ? one.Ours is not null : one.Source!.IsCurrent)
            .Concat(heard.Append(stored.Claim).OfType<Claim>().Where(IsForeign).Select(static claim => new Dispute(claim, null, null)));
        return new Evidence(own, stored)
        {
            Disputes = await Task.WhenAll(disputes.Select(HearAsync)),
            HasLeader = machine.Connected is not null,
            Original = peers.Select(OriginalIn).FirstOrDefault(static url => url is not null),
            Peers = [.. peers.Where(peer => peer.Process == machine.Process || (MoveFrom(peer.Url) is null && !IsTwin(peer)))],
        };
    }

    private bool IsPeer(Dispute met) =>
        met is { Theirs: null, Ours: null, Source: { IsCurrent: true } answer } && MachineKeys.Revoked(own).All(revoked => revoked.Key != answer.Key);

    private bool IsForeign(Claim claim) => Claim.FirstOnlyIn([claim], _successions) is not null;

    /// <summary>True for another process of this very machine. Each of the two takes itself for the original, so neither its word nor its record counts.</summary>
    private bool IsTwin(Answer peer) => peer.Process != machine.Process && Recorded.Equals(own.MachineWith(peer.Key, peer.Response.Machine?.Name ?? NameAt(peer.Url)));

    private string? NameAt(string url) => own.Machines.FirstOrDefault(other => other.PeerUrl == url)?.Name;

    private string? OriginalIn(Answer peer)
    {
        if (!IsTwin(peer))
            return peer.Response.Original.Length > 0 ? peer.Response.Original : null;
        if (peer.Url == Recorded.PeerUrl || peer.Url == machine.News.MovedTo)
            return peer.Url;

        // A machine that served on while this one "moved" away from it was copied.
        return peer.Response.Testimony == Testimony.Refutes ? peer.Url : null;
    }

    private async Task<Dispute> HearAsync(Dispute dispute)
    {
        if (dispute.IsOursLater)
            return dispute with { Testimonies = [.. (await AskAsync([dispute.Source!.Url], _ => dispute.Ours)).Select(static one => one.Source!.Response.Testimony)] };
        Testimony mine = machine.Witness.About(dispute.Theirs!, own);
        Testimony earlier = machine.News.Refuted.All.GetValueOrDefault(dispute.Theirs!.Succession.ClusterId);
        Dispute[] met = await AskAsync(own.Machines.Select(static other => other.PeerUrl).Except([machine.PeerUrl]), _ => dispute.Theirs);
        return dispute with { Testimonies = [mine, earlier, .. met.Where(IsPeer).Select(static one => one.Source!.Response.Testimony)] };
    }

    private async Task<Dispute[]> AskAsync(IEnumerable<string> urls, Func<string, Claim?> claimFor) =>
        [.. (await Task.WhenAll(urls.Distinct().Select(url => AskAsync(url, claimFor(url))))).OfType<Dispute>()];

    private async Task<Dispute?> AskAsync(string url, Claim? claim)
    {
        JoinRequest Request() => new() { Machine = _identity, Process = machine.Process, Claim = claim?.Sent(clock.GetUtcNow()) };

        // A peer that is frozen must not hold a start up. But an original, a successor or a witness that is busy must be heard.
        bool isPeer = url != Recorded.PeerUrl && own.Machines.Any(other => other.PeerUrl == url);
        OtherMachines others = new(machine.Files, own, clock) { OnceConnected = isPeer && claim is null ? null : BusyTimeout };
        if (await others.AskAsync(url, Request, cancellation) is not { } answer)
            return null;
        answer = answer with { IsConnected = NameAt(url) is { } name && machine.Connected?.Addresses.ConnectedSince(name) is not null };
        Claim[] theirs = SuccessionsIn(answer);
        return new Dispute(Claim.FirstOnlyIn(theirs, _successions), Claim.FirstOnlyIn(_successions, theirs), answer);
    }

    /// <summary>An older version sends none. Its revision shows whether it is from before this cluster's last one.</summary>
    private Claim[] SuccessionsIn(Answer answer)
    {
        if (answer.Process != 0)
            return [.. answer.Response.Successions.Select(sent => Claim.Received(sent, clock.GetUtcNow()))];
        return answer.Revision + Successions.Revisions / 2 < own.Revision ? [] : _successions;
    }
}
