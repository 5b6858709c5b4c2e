using Tenet.Hosting;
using Tenet.Protocol.Findings;
using Tenet.Server;

namespace Tenet.Ctl.Tests.Overview;

public sealed class StatusTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task The_screen_fits_80_columns_and_the_exit_code_follows_the_verdict()
    {
        await using TenetMember member = await StartAsync("one\e[2J");
        string url = member.Urls[0];
        Assert.Matches(@"^WELL  The only member answers and leads\.\n\nMEMBER .*\none\\x1b\[2J +ok +leader +Tenet ", await ScreenAsync(url, 0));
        await RunAsync(url, "quota", "set", "/app/", "--keys=1");
        await RunAsync(url, "put", "/app/a", "1");
        Assert.Matches(@"(?s)^IMPAIRED  1 problem\..*Quotas +/app/ 100%.*CRITICAL  A prefix is full \[prefix-full\].*`tenetctl quota set /app/ --keys COUNT`", await ScreenAsync(url, 1));
        Assert.Equal(6, (await RunAsync(url, "status", "--bundle", _directory["no/such/folder"])).ExitCode);

        await member.StopAsync();
        string warning = $"warning: cannot connect to {url}: connection refused. Check that the member runs, and that --endpoints or --context names its client URL\n";
        Assert.Matches(@"(?s)^UNKNOWN .*Connection\s+refused", await ScreenAsync(url, 2, warning).WaitAsync(Eventually.Limit));
    }

    [Fact]
    public async Task An_endpoint_of_another_cluster_is_a_problem_and_a_dead_one_is_only_named()
    {
        await using TenetMember one = await StartAsync("one");
        await using TenetMember other = await StartAsync("other");
        string both = $"{one.Urls[0]},{other.Urls[0]}";
        Assert.Contains($"{other.Urls[0]}: another cluster", await ScreenAsync(both, 1), StringComparison.Ordinal);
        await other.StopAsync();
        Assert.Contains("[stray-endpoint]", await ScreenAsync(both, 0), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("s", "tenetctl snapshot")]
    [InlineData("st", "tenetctl status")]
    public async Task It_takes_no_released_abbreviation(string word, string meant) => Assert.Contains(meant, (await Tool.RunAsync(word, "--help")).Out, StringComparison.Ordinal);

    [Theory]
    [InlineData("a=http://me:pw@one:1,b=https://me:p,@/w@two:2", "a=http://one:1,b=https://two:2")]
    [InlineData("cannot read s3://bucket/a?key=pw for me@example", "cannot read s3://bucket/a for me@example")]
    [InlineData("http://me:p?w@host", "http://")]
    [InlineData("http://host?key=p@w", "http://")]
    public void Secrets_are_taken_out_of_URLs(string text, string shown) => Assert.Equal(shown, Phrases.WithoutUrlSecrets(text));

    private static Task<(int ExitCode, string Out, string Error)> RunAsync(string endpoints, params string[] words) =>
        Tool.RunAsync(["--endpoints", endpoints, "--command-timeout=1m", "--dial-timeout=1m", .. words]);

    private static async Task<string> ScreenAsync(string endpoints, int exitCode, string warning = "")
    {
        (int code, string screen, string error) = await RunAsync(endpoints, "status");
        Assert.True((code, error) == (exitCode, warning), screen + error);
        Assert.All(screen.Split('\n'), static line => Assert.Matches("^[ -~]{0,79}$", line));
        return screen;
    }

    /// <summary>With a long election timeout, a busy machine does not look like a stall.</summary>
    private Task<TenetMember> StartAsync(string name)
    {
        (string clients, string peers) = ($"http://127.0.0.1:{Ports.Next()}", $"http://127.0.0.1:{Ports.Next()}");
        MemberOptions member = new() { Name = name, DataDirectory = _directory[name], InitialCluster = [new(name, [peers])], AdvertisePeerUrls = [peers], AdvertiseClientUrls = [clients] };
        return TenetMember.StartAsync(new TenetOptions
        {
            Member = member with { UnsafeNoFsync = true, ElectionTimeout = TimeSpan.FromSeconds(20) },
            ListenClientUrls = [EtcdUrl.Parse(clients)],
            ListenPeerUrls = [EtcdUrl.Parse(peers)],
        });
    }
}
