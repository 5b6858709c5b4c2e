using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Machines;

/// <summary>One round of questions to other machines. It gathers the evidence for a verdict, and changes nothing.</summary>
internal sealed class Inquiry(Machine machine, ClusterRecord own, TimeProvider clock, CancellationToken cancellation)
{
    /// <summary>They must fit into a request.</summary>
    private const int PassedOnMax = 4;

    private static readonly TimeSpan BusyTimeout = TimeSpan.FromSeconds(8);

    private readonly RecordedMachine _identity = machine.Identity(own);

    private RecordedMachine Recorded => own.MachineWith(_identity.Key, _identity.Name) ?? _identity;

    /// <summary>True to judge a start with <c>force-new-cluster</c> in advance. The start itself checks again.</summary>
    public bool WouldForce { get; init; }

    /// <param name="urls">Where to ask.</param>
    /// <param name="passedOn">What peers or the archive have told. It goes no further, or they would pass it back and forth for ever.</param>
    /// <param name="stored">The last verdict.</param>
    public async Task<Evidence> GatherAsync(IEnumerable<string> urls, IEnumerable<RecordedSuccession> passedOn, Verdict stored)
    {
        Answer[] answers = await AskAsync(urls, []);
        RecordedSuccession[] heard = [.. answers.Select(SuccessionOf).Append(stored.Succession).OfType<RecordedSuccession>().Distinct()];
        RecordedSuccession[] later = [.. heard.Union(passedOn)];

        // The verdict is the cluster's, so the peers are asked. They also hear of it here, before this machine stops.
        if (later.Length > 0)
            answers = [.. (await AskAsync(own.Machines.Select(static other => other.PeerUrl).Except([machine.PeerUrl]), heard)).UnionBy(answers, static answer => answer.Url)];
        Answer[] kin = [.. answers.Where(IsKin)];
        return new Evidence(own, stored)
        {
            HasLeader = machine.HasLeader,
            HadLeader = machine.LastLeader.IsRecent,
            WouldForce = WouldForce,
            Original = kin.Select(OriginalIn).FirstOrDefault(static url => url is not null),
            Peers = [.. kin.Where(answer => !IsTwin(answer))],
            RivalUrls = [.. answers.Where(answer => IsOfOtherCluster(answer) || IsNamesake(answer)).Select(static answer => answer.Url)],
            Successors = [.. later.Select(SuccessorOf), .. kin.Where(IsMoved).Where(_ => own.Machines.Count == 1).Select(MovedAsSuccessor)],
        };
    }

    private bool IsKin(Answer answer) => answer.IsCurrent && !IsOfOtherCluster(answer) && MachineKeys.Revoked(own).All(revoked => revoked.Key != answer.Key);

    /// <summary>Older versions record no succession. It then shows only in the revision.</summary>
    private bool IsOfOtherCluster(Answer answer) => answer.Process == 0
        ? IsFarAhead(answer) || answer.Revision + Successions.Revisions / 2 < own.Revision
        : IsFarAhead(answer) || answer.Successions.LastId() != own.Successions.LastId();

    private bool IsFarAhead(Answer answer) => !answer.KnowsCaller && answer.Revision > own.Revision + Successions.Revisions / 2;

    /// <returns>Null unless the answer is of a cluster that descends from this one. Of two that were made from a third, only a clock could say which is later.</returns>
    private RecordedSuccession? SuccessionOf(Answer answer)
    {
        if (!answer.IsCurrent)
            return null;
        if (answer.Process != 0 && answer.Successions.LastId() != own.Successions.LastId())
            return Successions.FirstAfter(own.Successions, answer.Successions);
        return IsFarAhead(answer) && own.Machines.FirstOrDefault(other => other.PeerUrl == answer.Url) is { } there
            ? new RecordedSuccession { ClusterId = answer.Revision / Successions.Revisions, StandbyKey = there.Standby ? there.Key : "" }
            : null;
    }

    private Successor SuccessorOf(RecordedSuccession succession)
    {
        // The standby does not ask itself.
        Beside known = succession.StandbyKey == _identity.Key ? Beside.Kept : machine.Beside.GetValueOrDefault(succession.ClusterId);
        return new Successor(succession, known) { HasContinuedArchive = machine.Notices.Successors.Any(noted => noted.ClusterId == succession.ClusterId) };
    }

    /// <summary>The copy of a cluster's only machine has a quorum too. So the two are clusters, and the one that has moved is the later one.</summary>
    private Successor MovedAsSuccessor(Answer moved)
    {
        ulong move = (ulong)moved.Response.Machine.MovedMillis;
        return new Successor(new RecordedSuccession { ClusterId = move }, machine.Beside.GetValueOrDefault(move)) { MovedTo = moved.Url };
    }

    /// <summary>True for another process of this very machine. Each of the two takes itself for the original, so neither its word nor its record counts.</summary>
    private bool IsTwin(Answer answer) =>
        answer.Process != machine.Process && (IsMoved(answer) || Recorded.Equals(own.MachineWith(answer.Key, answer.Response.Machine?.Name ?? NameAt(answer.Url))));

    /// <summary>True if this disk was left behind when its machine moved there. That machine may have a new key by now.</summary>
    private bool IsMoved(Answer answer) => IsNamesake(answer) && answer.Response.Machine.MovedFrom == Recorded.PeerUrl && answer.Revision > own.Revision;

    private bool IsNamesake(Answer answer) => answer.Process != machine.Process && answer.Response.Machine?.Name == Recorded.Name;

    private string? NameAt(string url) => own.Machines.FirstOrDefault(other => other.PeerUrl == url)?.Name;

    private string? OriginalIn(Answer answer)
    {
        if (!IsTwin(answer))
            return answer.Response.Original.Length > 0 ? answer.Response.Original : null;
        return answer.Url == Recorded.PeerUrl || (IsMoved(answer) && own.Machines.Count > 1) ? answer.Url : null;
    }

    private async Task<Answer[]> AskAsync(IEnumerable<string> urls, RecordedSuccession[] heard) =>
        [.. (await Task.WhenAll(urls.Distinct().Select(url => AskAsync(url, heard)))).OfType<Answer>()];

    private async Task<Answer?> AskAsync(string url, RecordedSuccession[] heard)
    {
        JoinRequest request = new() { Machine = _identity, Process = machine.Process, LastSuccession = own.Successions.LastId(), Heard = { heard.Take(PassedOnMax) } };

        // A peer that is frozen must not hold a start up. But a busy machine whose word may stop this one, or save it, must be heard.
        bool isPeer = url != Recorded.PeerUrl && NameAt(url) is not null;
        OtherMachines others = new(machine.Files, own, clock) { OnceConnected = isPeer && heard.Length == 0 && !WouldForce ? null : BusyTimeout };
        Answer? answer = await others.AskAsync(url, request, cancellation);
        return answer is null ? null : answer with { IsConnected = NameAt(url) is { } name && machine.Connected?.Addresses.ConnectedSince(name) is not null };
    }
}
