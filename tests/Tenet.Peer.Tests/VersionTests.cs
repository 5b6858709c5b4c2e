namespace Tenet.Peer.Tests;

public sealed class VersionTests
{
    /// <summary>What differs, and since when, is in docs/reference/migration.md.</summary>
    [Theory]
    [InlineData("3.4.40", false)]
    [InlineData("3.5.30", false)]
    [InlineData("3.5.32", false)]
    [InlineData("3.5.33", true)]
    [InlineData("3.6.0", false)]
    [InlineData("3.6.13", false)]
    [InlineData("3.6.14", true)]
    [InlineData("3.7.0", false)]
    [InlineData("3.7.1", true)]
    [InlineData("3.8.0", true)]
    public void Older_patches_apply_some_requests_differently(string version, bool alike) =>
        Assert.Equal(alike, PeerVersion.AppliesAlike(Version.Parse(version)));
}
