using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Machines;

/// <summary>Gives the verdict, at the start and while the member runs (docs/spec/verdict.md). It is a pure function.</summary>
internal static class VerdictRule
{
    public static Verdict Of(Evidence evidence)
    {
        if (Stays(evidence))
            return evidence.Stored;
        if (evidence.Disputes.Select(dispute => Lost(dispute, evidence)).FirstOrDefault(static lost => lost is not null) is { } superseded)
            return superseded;
        if (evidence.Peers.Any(peer => ShowsSuccession(peer, evidence)))
            return Verdict.Superseded(null);
        if (evidence.Original is { } original)
            return Verdict.CloneOf(original);
        return IsRemoved(evidence) ? Verdict.Removed : Verdict.Member;
    }

    /// <summary>Silence changes nothing: systemd repeats the start, also while the other side is down.</summary>
    private static bool Stays(Evidence evidence) => evidence.Stored.Standing is Standing.Superseded or Standing.Clone
        && !evidence.Disputes.Any(dispute => dispute.Theirs is { } claim && claim == evidence.Stored.Claim && IsRefuted(dispute));

    private static bool IsRefuted(Dispute dispute) => dispute.Testimonies.Contains(Testimony.Refutes) && !dispute.Testimonies.Contains(Testimony.Confirms);

    /// <returns>Null if this cluster goes on.</returns>
    private static Verdict? Lost(Dispute dispute, Evidence evidence)
    {
        // Both have served side by side. Of two that were made from a third, either may be the drill, so a person decides.
        if (IsRefuted(dispute))
            return dispute.Theirs is null ? Verdict.Drill(dispute.Source!.Url) : null;
        bool isReplaced = !dispute.IsOursLater && (Stands(dispute, evidence) || ShowsSuccession(dispute.Source, evidence));
        return isReplaced ? Verdict.Superseded(dispute.Theirs) : null;
    }

    /// <summary>A cluster that serves yields only to a majority, because one machine may have been down during a drill.</summary>
    private static bool Stands(Dispute dispute, Evidence evidence)
    {
        int voters = evidence.Own.Machines.Count(static machine => machine is { Standby: false, AwaitedUntil: 0 });
        int allowing = dispute.Testimonies.Count(static testimony => testimony == Testimony.Allows);
        return dispute.Testimonies.Contains(Testimony.Confirms) || allowing > (evidence.HasLeader ? voters / 2 : 0);
    }

    /// <summary>Older versions neither record a succession nor testify. It then shows only in the revision that a peer's address answers with.</summary>
    private static bool ShowsSuccession(Answer? answer, Evidence evidence) =>
        answer is { KnowsCaller: false } && IsFarAhead(answer, evidence.Own) && RecordedAt(answer, evidence) is { } machine && (machine.Standby || !evidence.HasLeader);

    private static bool IsFarAhead(Answer answer, ClusterRecord own) => answer.Revision > own.Revision + Successions.Revisions / 2;

    /// <summary>The newest record decides. A member that is connected has not removed this one, even if it does not know its key yet.</summary>
    private static bool IsRemoved(Evidence evidence)
    {
        bool Counts(Answer peer) => peer.KnowsCaller || (!peer.IsConnected && RecordedAt(peer, evidence) is not null && !IsFarAhead(peer, evidence.Own));
        Answer? newest = evidence.Peers.Where(Counts).MaxBy(static peer => (peer.Revision, peer.KnowsCaller));
        if (newest is { KnowsCaller: true } && newest.Revision >= evidence.Own.Revision)
            return false;
        return newest?.Revision > evidence.Own.Revision || evidence.Stored.Standing == Standing.Removed;
    }

    private static RecordedMachine? RecordedAt(Answer answer, Evidence evidence) => evidence.Own.Machines.FirstOrDefault(machine => machine.PeerUrl == answer.Url);
}
