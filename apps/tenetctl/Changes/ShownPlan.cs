using Google.Protobuf;
using Tenet.Client.Past.Moments;
using Tenet.Client.Past.Plans;

namespace Tenet.Ctl.Changes;

/// <summary>How to undo a run.</summary>
/// <param name="Heading">What the commands do, without a colon.</param>
/// <param name="Commands">One on each line.</param>
internal sealed record WayBack(string Heading, string Commands)
{
    /// <summary>Makes all keys with the prefixes what they were at a revision.</summary>
    public static WayBack To(long revision, IReadOnlyList<ByteString> prefixes, GlobalFlags globals)
    {
        string scope = prefixes switch
        {
            [{ IsEmpty: true }] => "to any key of the cluster",
            [_] => "under the prefix",
            _ => "under these prefixes",
        };
        return new($"To undo this, and all later changes {scope}", string.Join('\n', prefixes.Select(prefix => UndoCommand.Text(globals, prefix.Span, revision))));
    }
}

/// <summary>A plan, and what a command says about it.</summary>
/// <param name="Plan">The plan.</param>
/// <param name="Title">The first line of the preview, safe for a terminal.</param>
internal sealed record ShownPlan(ChangePlan Plan, string Title)
{
    /// <summary>The state before the changes that the plan undoes.</summary>
    public PastPoint? Point { get; init; }

    /// <summary>How to get the same result again, as the start of a sentence.</summary>
    public string Repetition { get; init; } = "Run the same command again";

    /// <summary>Follows the preview, on standard error.</summary>
    public string? Warning { get; init; }

    /// <summary>True if the user may read only some of the selected keys.</summary>
    public bool IsRestricted { get; init; }

    public bool NeedsStoppedControllers { get; init; }

    /// <summary>True if a flag has confirmed that.</summary>
    public bool HasStoppedControllers { get; init; }

    /// <summary>True if <c>--yes</c> writes without that confirmation, after a warning.</summary>
    public bool OnlyWarnsOfControllers { get; init; }

    /// <summary>Returns null for a rollback of the prefixes that were written to.</summary>
    public Func<PlanOutcome, WayBack?> WayBack { get; init; } = static _ => null;
}
