using Google.Protobuf;
using Tenet.Client.Past.Moments;
using Tenet.Client.Past.Plans;

namespace Tenet.Ctl.Changes;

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

    /// <summary>True if the text of the preview shows what is written. The plan then has the live values.</summary>
    public bool ShowsValues { get; init; }

    public bool NeedsStoppedControllers { get; init; }

    /// <summary>True if a flag has confirmed that.</summary>
    public bool HasStoppedControllers { get; init; }

    /// <summary>Why the plan may be impossible to undo, and the command that saves the keys; null if nothing speaks against an undo.</summary>
    public string? NoWayBack { get; init; }

    /// <summary>What all keys begin with. The undo names it, because a user may be allowed to list only the changes there.</summary>
    public required ByteString Prefix { get; init; }

    /// <summary>The flags that say which keys of the prefix are meant.</summary>
    public IEnumerable<string> KeyWords { get; init; } = [];
}
