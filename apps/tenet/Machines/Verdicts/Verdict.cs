using Tenet.Protocol.Tenetpb;

namespace Tenet.App.Machines;

/// <summary>What a machine is to its cluster. Only a member runs.</summary>
internal enum Standing
{
    Member,
    Removed,

    /// <summary>A later cluster has taken the place of this machine's, or the operator has given it up.</summary>
    Superseded,

    /// <summary>It must not run as things are. That is never stored, so each start is judged anew.</summary>
    Refused,
}

/// <param name="Standing">The result.</param>
/// <param name="Reason">One line that says why, and what to do.</param>
/// <param name="Succession">What has superseded the cluster; null in the files of older versions.</param>
internal sealed record Verdict(Standing Standing, string Reason, RecordedSuccession? Succession = null)
{
    private const string WayBack = "move its data away, and run 'tenet join'";

    public static Verdict Member { get; } = new(Standing.Member, "");

    public static Verdict Removed { get; } =
        new(Standing.Removed, $"this machine was removed from its cluster, or its disk is from before a change of its keys. To bring it back, {WayBack}. 'tenet reset' deletes its keys and data");

    public static Verdict Superseded(RecordedSuccession? by)
    {
        string cause = by is { IsGivingUp: true }
            ? "the cluster was ended with 'tenet give-up'"
            : "the cluster was restored without this machine, or a standby or force-new-cluster has taken over";
        return new(Standing.Superseded, $"{cause}: {WayBack}. If its cluster has the data that counts, run 'tenet overrule'", by);
    }

    public static Verdict CloneOf(string original) => new(
        Standing.Refused,
        $"this machine is a clone of the member that runs at {original}. Run 'tenet reset' here. "
            + "If it is to take that machine's place, stop that one for good, and run 'tenet init --host ADDRESS' here");

    public static Verdict ForcedBeside(string serving) => new(
        Standing.Refused,
        $"force-new-cluster would replace a cluster that still serves at {serving}. Take that line out of the configuration, or stop all other members first");
}
