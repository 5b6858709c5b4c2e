using Tenet.Client.Health;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client;

/// <summary>Whether a cluster is well, as <c>tenetctl status</c> judges it.</summary>
public sealed class ClusterStatus
{
    /// <param name="verdict">The verdict.</param>
    /// <param name="view">The prefix of the client.</param>
    internal ClusterStatus(HealthVerdict verdict, string view)
    {
        State = verdict.State switch
        {
            ClusterVerdict.Well => HealthState.Well,
            ClusterVerdict.Impaired => HealthState.Impaired,
            _ => HealthState.Unknown,
        };
        Summary = verdict.Summary;
        Findings = [.. verdict.Findings.Select(finding => new ClusterFinding(MayNameOtherKeys(finding, view) ? WithoutPrefix(finding) : finding))];
    }

    /// <summary>It follows from the worst finding.</summary>
    public HealthState State { get; }

    /// <summary>One sentence.</summary>
    public string Summary { get; }

    /// <summary>The worst first. A cluster that is well may have some of the level <see cref="FindingLevel.Info"/>.</summary>
    public IReadOnlyList<ClusterFinding> Findings { get; }

    /// <summary>Returns the state and a line for each finding, for logs and debuggers.</summary>
    public override string ToString() => string.Join('\n', Findings.Select(static finding => finding.ToString()).Prepend($"{State}: {Summary}"));

    private static bool MayNameOtherKeys(Finding finding, string view) => view.Length > 0 && finding.Code switch
    {
        "prefix-full" or "prefix-nearly-full" => !finding.Subject.StartsWith(view, StringComparison.Ordinal),
        "data-grows" => true,
        _ => false,
    };

    /// <summary>The finding itself stays, because a view must not call a cluster well that is not.</summary>
    private static Finding WithoutPrefix(Finding finding) => new(finding) { Text = "The details may name keys outside this client's prefix.", Remedy = "Ask again without a prefix." };
}
