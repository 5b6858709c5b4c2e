namespace Tenet.Ctl.Tests.Space;

public sealed class QuotaCommandTests
{
    [Fact]
    public async Task A_quota_is_set_changed_shown_and_deleted()
    {
        const string Table = """
            FILL    LIVE   LIMIT  KEYS  LIMIT  QUOTA OF
            200%  2.0 kB  524 MB     2      1  /jobs/

            """;
        const string Json = """[{"prefix":"/jobs/","bytes":2036,"bytes_limit":null,"keys":2,"keys_limit":1}]""";
        await using SpaceSubject member = await SpaceSubject.TenetAsync();
        await member.PutAsync("/jobs/1", 1_000);
        await member.PutAsync("/jobs/2", 1_000);

        Assert.DoesNotContain("refused", await member.RunAsync("quota", "set", "/jobs/", "--bytes", "500MiB"));
        Assert.StartsWith(Table + "The prefix is already over its quota.", await member.RunAsync("quota", "set", "/jobs/", "--keys=1"));
        Assert.Equal(Table, await member.RunAsync("quota", "list"));
        Assert.EndsWith(Table, await member.RunAsync("usage"));
        Assert.Matches("Error: .*/jobs/", (await member.TryAsync("put", "/jobs/3", "v")).Error);

        Assert.Equal(Json + "\n", await member.RunAsync("quota", "set", "/jobs/", "--bytes=0", "-w", "json"));
        Assert.Equal(Json, (await member.UsageAsync()).GetProperty("quotas").GetRawText());
        Assert.Contains("'tenetctl quota delete'", (await member.TryAsync("quota", "set", "/jobs/", "--keys=0")).Error);

        Assert.Equal("Quota of /jobs/ deleted\n", await member.RunAsync("quota", "delete", "/jobs/"));
        Assert.Equal(1, (await member.TryAsync("quota", "delete", "/jobs/")).ExitCode);
        Assert.Equal("[]\n", await member.RunAsync("quota", "list", "-w", "json"));
        await member.PutAsync("/jobs/3", 1);
    }

    [Theory]
    [InlineData("give --bytes, --keys or both", "/a/")]
    [InlineData("\"5 apples\" is no size", "/a/", "--bytes=5 apples")]
    [InlineData("\"-1\" is no size", "/a/", "--bytes=-1")]
    [InlineData("\"0.5\" is no size", "/a/", "--bytes=0.5")]
    [InlineData("\"\" is no size", "/a/", "--bytes=")]
    [InlineData("--keys must not be negative", "/a/", "--keys=-1")]
    [InlineData("give one prefix that is not empty", "", "--keys=1")]
    public async Task Wrong_arguments_are_refused_before_a_call(string problem, params string[] words)
    {
        (int code, _, string error) = await Tool.RunAsync([$"--endpoints=127.0.0.1:{Ports.Next()}", "quota", "set", .. words]);

        Assert.NotEqual(0, code);
        Assert.Contains(problem, error);
    }
}
