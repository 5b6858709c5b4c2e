using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Machines;

/// <summary>Gives the verdict, at the start and while the member runs (docs/spec/verdict.md). It is a pure function, and an earlier cluster is no input.</summary>
internal static class VerdictRule
{
    public static Verdict Of(Evidence evidence)
    {
        if (evidence.Stored is { Standing: Standing.Superseded, Succession: null })
            return evidence.Stored;
        if (evidence.Successors.FirstOrDefault(later => GoesOnBeside(later, evidence) is null) is { } winner)
            return winner.MovedTo is { } moved ? Verdict.CloneOf(moved) : Verdict.Superseded(winner.Succession);
        if (evidence.Original is { } original)
            return Verdict.CloneOf(original);
        if (IsRemoved(evidence))
            return Verdict.Removed;
        return evidence.WouldForce && evidence.Peers.FirstOrDefault(static peer => peer.Serves) is { } serving ? Verdict.ForcedBeside(serving.Url) : Verdict.Member;
    }

    /// <returns>Null if this cluster stops. <see cref="Beside.Undecided"/> if it goes on, and a later round decides.</returns>
    public static Beside? GoesOnBeside(Successor later, Evidence evidence)
    {
        Beside byPeers = evidence.Peers.Select(peer => peer.Response.Beside.GetValueOrDefault(later.Succession.ClusterId)).DefaultIfEmpty().Max();
        if (later.Known == Beside.Kept || byPeers == Beside.Kept)
            return Beside.Kept;
        if (later.Succession.IsGivingUp)
            return null;

        // A standby that is still in this cluster has not taken over. A copy of its disk has.
        if (StandbyOf(later, evidence) is { } standby)
            return evidence.Peers.Any(peer => standby.HasKey(peer.Key)) ? Beside.Kept : null;
        if (later.HasContinuedArchive)
            return null;
        if (byPeers == Beside.Heard || evidence.Peers.Any(static peer => peer.Serves))
            return Beside.Heard;

        // systemd repeats the start, also while the other side is down. So only a peer that runs can take a verdict back.
        if (evidence.Stored.Succession?.ClusterId == later.Succession.ClusterId)
            return null;
        if (later.Known == Beside.Heard || evidence.HasLeader)
            return Beside.Heard;

        // An election may be under way. Its result shows whether the cluster was lost.
        return evidence.HadLeader || evidence.Peers.Any(static peer => peer.Response.HadLeader) ? Beside.Undecided : null;
    }

    /// <summary>A machine that was off may know the standby only from its peers.</summary>
    private static RecordedMachine? StandbyOf(Successor later, Evidence evidence)
    {
        ClusterRecord newest = evidence.Peers.Where(static peer => peer.KnowsCaller).Select(static peer => peer.Response.Record).Prepend(evidence.Own).MaxBy(static record => record.Revision)!;
        return later.Succession.StandbyKey.Length == 0 ? null : newest.MachineWith(later.Succession.StandbyKey, null);
    }

    /// <summary>The newest record decides. A member that is connected has not removed this one, even if it does not know its key yet.</summary>
    private static bool IsRemoved(Evidence evidence)
    {
        bool Counts(Answer peer) => peer.KnowsCaller || (!peer.IsConnected && evidence.Own.Machines.Any(machine => machine.PeerUrl == peer.Url));
        Answer? newest = evidence.Peers.Where(Counts).MaxBy(static peer => (peer.Revision, peer.KnowsCaller));
        if (newest is { KnowsCaller: true } && newest.Revision >= evidence.Own.Revision)
            return false;
        return newest?.Revision > evidence.Own.Revision || evidence.Stored.Standing == Standing.Removed;
    }
}
