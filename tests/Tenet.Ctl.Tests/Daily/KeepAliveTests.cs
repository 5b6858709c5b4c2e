using System.Net;
using System.Net.Sockets;
using System.Text;
using Tenet.CommandLine;
using Tenet.Ctl.Tests.Undoing;

namespace Tenet.Ctl.Tests.Daily;

public sealed class KeepAliveTests
{
    [Fact]
    public async Task Renewals_are_shown_until_the_lease_is_revoked_also_beside_a_silent_endpoint()
    {
        await using Stage stage = await Stage.StartAsync();
        using TcpListener silent = new(IPAddress.Loopback, 0);
        silent.Start();
        await stage.Client.Leases.GrantAsync(TimeSpan.FromSeconds(6), 7);
        using Lines output = new();
        using MemoryStream error = new();
        string[] words = [$"--endpoints=http://{silent.LocalEndpoint},{stage.Endpoint}", "--command-timeout=30s", "lease", "keep-alive", "7"];

        Task<int> running = CommandTree.Create().RunAsync(words, new CommandConsole(Stream.Null, output, error));
        await Eventually.TrueAsync("it has renewed twice", () => output.Flushed.Count('\n') >= 2);
        await stage.Client.Leases.RevokeAsync(7);

        Assert.Equal((0, 0), (await running, error.Length));
        Assert.Matches(@"^(lease 0+7 keepalived with TTL\(6\)\n){2,}lease 0+7 expired or revoked.\n$", output.Flushed);
    }

    [Fact]
    public async Task A_command_that_is_ended_leaves_the_lease_alive()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.GrantAsync(7);
        using Lines output = new();
        using CancellationTokenSource end = new();

        Task running = CommandTree.Create().RunAsync([$"--endpoints={stage.Endpoint}", "--command-timeout=30s", "lease", "keep-alive", "7"], new(Stream.Null, output, Stream.Null), end.Token);
        await Eventually.TrueAsync("it has renewed", () => output.Flushed.Length > 0);
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);

        Assert.NotNull(await stage.Client.Leases.StatusAsync(7));
    }

    private sealed class Lines : MemoryStream
    {
        private volatile string _flushed = "";

        public string Flushed => _flushed;

        public override void Flush() => _flushed = Encoding.UTF8.GetString(ToArray());
    }
}
