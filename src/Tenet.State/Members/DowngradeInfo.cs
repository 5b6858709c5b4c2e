namespace Tenet.State.Members;

/// <summary>The state of a downgrade of the cluster (docs/spec/consensus.md, 7.4).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DowngradeInfo(bool Enabled, string TargetVersion)
{
    /// <summary>There is no downgrade.</summary>
    public static DowngradeInfo None { get; } = new(false, "");
}
