namespace Tenet.App.Machines;

/// <summary>What a machine is to its cluster. Only a member runs.</summary>
internal enum Standing
{
    Member,
    Removed,

    /// <summary>Another cluster has the identity of this machine's.</summary>
    Superseded,

    /// <summary>Only the machine is superseded: another one is its member.</summary>
    Clone,
}

/// <param name="Standing">The result.</param>
/// <param name="Reason">One line that says why, and what to do.</param>
/// <param name="Claim">What it rests on, if a witness that answers later may still refute that.</param>
internal sealed record Verdict(Standing Standing, string Reason, Claim? Claim = null)
{
    private const string WayBack = "move its data away, and run 'tenet join'";

    public static Verdict Member { get; } = new(Standing.Member, "");

    public static Verdict Removed { get; } =
        new(Standing.Removed, $"this machine was removed from its cluster, or its disk is from before a change of its keys. To bring it back, {WayBack}. 'tenet reset' deletes its keys and data");

    public static Verdict Superseded(Claim? claim) => new(Standing.Superseded, $"the cluster was restored without this machine, or a standby or force-new-cluster has taken over: {WayBack}", claim);

    public static Verdict Drill(string production) => new(
        Standing.Superseded,
        $"this cluster was made to replace the one at {production}, which was not lost. To make this machine a member there, {WayBack}. "
            + "For a drill, run 'tenet reset' and 'tenet init --copy'. Only if this one has the data that counts, stop the other cluster for good, and delete the file 'superseded' in pki-dir");

    public static Verdict CloneOf(string original) => new(
        Standing.Clone,
        $"this machine is a clone of the member that runs at {original}. Run 'tenet reset' here. "
            + "If it is to take that machine's place, stop that one for good, and run 'tenet init --host ADDRESS' here");
}
