using Tenet.Hosting;
using Tenet.Server;

namespace Tenet.Ctl.Tests.Administration;

public sealed class DowngradeTests
{
    [Fact]
    public async Task A_refused_target_is_explained_before_the_error_of_etcdctl()
    {
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory() with { ListenClientUrls = [EtcdUrl.Parse("http://127.0.0.1:0")] });
        string error = "";
        await Eventually.TrueAsync("the cluster has a version", async complaint =>
        {
            (int exitCode, _, error) = await Tool.RunAsync(["downgrade", "enable", "3.3", "--endpoints", member.Urls[0]]);
            Assert.Equal(1, exitCode);
            return error.EndsWith("Error: etcdserver: invalid downgrade target version\n", StringComparison.Ordinal) || complaint.Note(error);
        });
        Assert.Contains("one minor version below the cluster version", error, StringComparison.Ordinal);
    }
}
