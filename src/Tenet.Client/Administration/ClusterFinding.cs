using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client;

/// <summary>
/// Something that is wrong in a cluster, or worth knowing. Programs rely on <see cref="Code"/> and <see cref="Level"/>. The sentences may change,
/// and may quote names that users have chosen.
/// </summary>
public sealed class ClusterFinding
{
    private readonly Finding _message;

    internal ClusterFinding(Finding message) => _message = message;

    /// <summary>Such as <c>no-space</c>. A code keeps its meaning; docs/operations/status.md lists them.</summary>
    public string Code => _message.Code;

    /// <summary>How bad it is.</summary>
    public FindingLevel Level => _message.Level switch
    {
        Levels.Info => FindingLevel.Info,
        Levels.Unknown => FindingLevel.Unknown,
        Levels.Critical => FindingLevel.Critical,
        _ => FindingLevel.Warning,
    };

    /// <summary>The names of the members that it concerns; none if it concerns the whole cluster.</summary>
    public IReadOnlyList<string> Members => _message.Members;

    /// <summary>A few words.</summary>
    public string Title => _message.Title;

    /// <summary>What was seen, and what follows from it.</summary>
    public string Text => _message.Text;

    /// <summary>What to do. Commands and flags of <c>tenetctl</c> and <c>tenet</c> are in backticks.</summary>
    public string Remedy => _message.Remedy;

    /// <summary>Returns the finding as one line, for logs and debuggers.</summary>
    public override string ToString() => PrintedBytes.Line($"{Level} [{Code}] {Title}{(Members.Count > 0 ? $" ({string.Join(", ", Members)})" : "")}: {Text} {Remedy}".TrimEnd());
}
