using Tenet.Protocol.Errors;

namespace Tenet.Ctl.Tests.Backups;

public class BackupNowTests
{
    private const string Copied = "Copied revision 1250 (616 MB) to s3://bucket/tenet\n";

    private static readonly EtcdError NotWriter = new(StatusCode.FailedPrecondition, "this member does not write the archive");

    [Fact]
    public async Task The_writer_makes_the_copy()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(2);
        cluster[2].Write();
        Assert.Equal((0, Copied, ""), await NowAsync(cluster[1].Url));
        Assert.Equal(
            (0, $$"""{"archive":"s3://bucket/tenet","writer":"m2","member_id":"2","endpoint":"{{cluster[2].Url}}","revision":1250,"time":"2023-11-14T22:13:20.000Z","bytes":616000000}""" + "\n", ""),
            await NowAsync(cluster[1].Url, "-w", "json"));
        Assert.Equal((0, 2), (cluster[1].CopyCalls, cluster[2].CopyCalls));
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task The_copy_outlasts_the_default_timeout_but_not_one_that_is_given()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(1);
        cluster[1].Write();
        cluster[1].BeforeCopy = static call => Task.Delay(TimeSpan.FromSeconds(6), call.Cancellation);
        Task<(int ExitCode, string Out, string Error)> limited = NowAsync(cluster[1].Url, "--command-timeout=4s");
        Assert.Equal((0, Copied, ""), await Tool.RunAsync("backup", "now", "--endpoints", cluster[1].Url, "--dial-timeout=30s"));
        Assert.StartsWith("Error: m1 has not confirmed the copy (context deadline exceeded", (await limited).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_writer_is_looked_for_once()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(2);
        cluster[1].Write();
        cluster[1].BeforeCopy = static _ => throw NotWriter.ToException();
        Assert.Equal((1, "", $"Error: m1 has not confirmed the copy (rpc error: code = FailedPrecondition desc = {NotWriter.Message})\n"), await NowAsync(cluster[1].Url));
        Assert.Equal(2, cluster[1].CopyCalls);

        cluster[1].BeforeCopy = _ =>
        {
            cluster[1].Status.IsWriter = false;
            cluster[2].Write();
            throw NotWriter.ToException();
        };
        Assert.Equal((0, Copied, ""), await NowAsync(cluster[1].Url));
        Assert.Equal(1, cluster[2].CopyCalls);
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_writer_that_stops_before_the_copy_is_not_waited_for()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(3);
        cluster[2].Write();
        // The search ends only when m3 has answered too. By then m2 has said that it writes, and has stopped.
        cluster[3].BeforeStatus = async () =>
        {
            await cluster[2].Asked;
            await cluster[2].StopAsync(grace: TimeSpan.FromSeconds(10));
            cluster[1].Write();
        };
        Assert.Equal((0, Copied, ""), await Tool.RunAsync("backup", "now", "--endpoints", cluster[1].Url).WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal(1, cluster[1].CopyCalls);
    }

    [Fact]
    public async Task A_copy_that_fails_is_not_repeated()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(1);
        cluster[1].Write();
        cluster[1].BeforeCopy = static _ => throw new EtcdError(StatusCode.Unavailable, "the bucket is gone").ToException();
        (int code, string output, string error) = await NowAsync(cluster[1].Url);
        Assert.Equal((1, "", 1), (code, output, cluster[1].CopyCalls));
        Assert.Contains("the bucket is gone", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, 128, "backup now command takes no arguments", "please")]
    [InlineData(true, 4, "fields not supported as output format", "-w", "fields")]
    [InlineData(false, 1, "no member writes the archive")]
    public async Task Nothing_is_copied_with_wrong_arguments_or_without_a_writer(bool writes, int exitCode, string reason, params string[] words)
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(1);
        cluster[1].Status.IsWriter = writes;
        (int code, string output, string error) = await NowAsync(cluster[1].Url, words);
        Assert.Equal((exitCode, "", 0), (code, output, cluster[1].CopyCalls));
        Assert.StartsWith($"Error: {reason}", error, StringComparison.Ordinal);
    }

    private static Task<(int ExitCode, string Out, string Error)> NowAsync(string url, params string[] words) =>
        Tool.RunAsync(["backup", "now", "--endpoints", url, "--dial-timeout=30s", "--command-timeout=30s", .. words]);
}
