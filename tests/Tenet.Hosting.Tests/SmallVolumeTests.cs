using System.Globalization;
using System.Text.RegularExpressions;
using Tenet.Client;
using Tenet.Foundation.Files.Simulation;
using Tenet.Server;

namespace Tenet.Hosting.Tests;

/// <summary>A new member takes writes, or does not start and names the space that it needs.</summary>
public sealed partial class SmallVolumeTests : IDisposable
{
    private readonly string _archive = Directory.CreateTempSubdirectory("tenet-small-").FullName;

    public void Dispose() => Directory.Delete(_archive, recursive: true);

    [Theory]
    [InlineData(20)]
    [InlineData(64)]
    [InlineData(125)]
    public Task A_new_member_on_a_small_volume_takes_writes(int mebibytes) => PutAsync(mebibytes << 20);

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(19)]
    public async Task The_size_that_a_refused_member_names_is_enough(int mebibytes)
    {
        MemberStartException refusal = await Assert.ThrowsAsync<MemberStartException>(() => PutAsync(mebibytes << 20));
        Assert.Matches(Needs(), refusal.Message);
        await PutAsync(1_000_000 * long.Parse(Needs().Match(refusal.Message).Groups[1].Value, CultureInfo.InvariantCulture));
    }

    [GeneratedRegex(@"a new member needs (\d+) MB free")]
    private static partial Regex Needs();

    private async Task PutAsync(long volumeBytes)
    {
        // With an archive, a member in memory has the segments of one on a disk.
        TenetOptions options = TenetOptions.InMemory("one") with { Files = new SimFileSystem { CapacityBytes = volumeBytes }, Archive = TenetArchive.Open(new Uri(_archive).AbsoluteUri) };
        await using TenetMember member = await TenetMember.StartAsync(options);
        await using TenetClient client = member.CreateClient();
        await client.Kv.PutAsync("key", "value");
    }
}
