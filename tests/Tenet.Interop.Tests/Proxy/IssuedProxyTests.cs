using Tenet.Interop.Tests.Setup;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Proxy;

/// <summary>Follows docs/operations/proxies.md in a cluster of <c>tenet init</c>.</summary>
[Trait("Run", "Long")]
public sealed class IssuedProxyTests : IAsyncLifetime
{
    private readonly Installed _member = new("n1");
    private readonly int _port = Ports.Next();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _member.DisposeAsync();

    [Fact]
    public async Task The_proxy_serves_with_issued_files_that_give_its_callers_nothing_until_they_are_revoked()
    {
        await _member.ServeAsync("init");
        foreach (string[] command in Block(0))
            await _member.ControlAsync(command is [_, "issue", var user, ..] ? [.. command, "--output", _member[user]] : command);
        await using RunningProgram proxy = RunningProgram.Start(Binaries.Built("tenet"), Block(1)[0]);
        await proxy.ServesAsync();
        string[] put = Block(2)[0];
        Task<ToolResult> CallAsync(string[] command) => Tool.RunAsync(Binaries.Built("tenetctl").FileName, [.. Binaries.Built("tenetctl").Prefix, .. command]);
        Task WritesAsync(string what) =>
            Eventually.TrueAsync(what, async complaint => await CallAsync(put) is var result && (result.Output == "OK\n" || complaint.Note($"{result}\n{proxy.Log}")), TimeSpan.FromMinutes(1));
        await WritesAsync("the proxy serves");
        Assert.Contains("permission denied", (await CallAsync([.. put[..^2], "/other", "1"])).Errors);

        await _member.ControlAsync("user", "grant-role", "proxy", "root");
        string[][] anonymous = [["get", "/shop/greeting"], ["get", "/", "--prefix"], ["put", "a", "1"], ["watch", "/shop/greeting", "--rev=1"], ["user", "list"], ["snapshot", "save", _member["stolen"]]];
        foreach (string[] command in anonymous)
            Assert.Matches("user name is empty|permission denied", (await CallAsync([.. put[..4], .. command])).Errors);

        await _member.ControlAsync("user", "revoke", "proxy");
        await Eventually.TrueAsync("the proxy is cut off", async _ => (await CallAsync(put)).ExitCode != 0);
        await _member.ControlAsync("user", "issue", "proxy", "--output", _member["proxy"]);
        await WritesAsync("the proxy uses its new files");
    }

    /// <summary>The arguments of each command in a block, with this test's addresses and directory.</summary>
    private string[][] Block(int number) =>
    [
        .. ShippedFiles.Blocks("docs/operations/proxies.md", "In a cluster of `tenet init`", "sh")[number]
            .Replace("10.0.0.20:23790", $"127.0.0.1:{_port}", StringComparison.Ordinal)
            .Replace("https://10.0.0.1:2379", _member.Url, StringComparison.Ordinal)
            .Replace(" proxy/", $" {_member["proxy"]}/", StringComparison.Ordinal)
            .Replace(" proxy.data", $" {_member["proxy.data"]}", StringComparison.Ordinal)
            .Trim().Split('\n').Select(static line => line.Split(' ')[1..]),
    ];
}
