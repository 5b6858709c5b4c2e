using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Setup;
using Tenet.Interop.Tests.Shipped.Runtime;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Sites;

/// <summary>Follows docs/operations/sites.md. The members run in the foreground, so a signal takes the place of systemctl.</summary>
[Trait("Run", "Long")]
public sealed class TwoSitesTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly Installed[] _main = [new("n1"), new("n2"), new("n3")];
    private readonly Installed _far = new("far");
    private readonly List<SiteLink> _links = [];
    private string _token = "";

    private string Archive => $"file://{_far["archive"]}";

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (Installed machine in _main)
            await machine.DisposeAsync();
        await _far.DisposeAsync();
        _links.ForEach(static link => link.Dispose());
    }

    [Fact]
    public async Task The_standby_takes_over_twice_with_the_way_back_in_between()
    {
        await SetUpAsync();
        ToolResult refused = await _far.RunAsync("tenet", Step("Take over")[0][1..]);
        Assert.Contains("a quorum of the cluster answers", refused.Errors);
        await TakeOverAsync(round: 1);

        Assert.Equal(1, await _main[0].Start("init").EndsAsync());
        Assert.True(_main[0].Member!.Log.Contains("the cluster was restored without this machine", StringComparison.Ordinal), _main[0].Member!.Log);
        _token = Installed.TokenIn(await _far.ControlAsync("token", "create"));
        await Task.WhenAll(_main.Select(JoinAgainAsync));
        await Eventually.TrueAsync(
            "the preferred member leads",
            async _ => await StatusAsync(_main[0]) is var status && (ulong?)status["leader"] == (ulong)status["header"]!["member_id"]!,
            TimeSpan.FromMinutes(1));
        string id = ((ulong)(await StatusAsync(_far))["header"]!["member_id"]!).ToString("x", CultureInfo.InvariantCulture);
        await Eventually.TrueAsync("the former standby is removed", async _ => (await _main[0].TryControlAsync([.. Step("The way back", 1)[0][1..^1], id])).ExitCode == 0);
        _token = Installed.TokenIn(await _main[0].ControlAsync("token", "create"));
        await JoinAgainAsync(_far);
        await TakeOverAsync(round: 2);

        // The archive knows which of its three timelines is the newest. A new leader begins to write it within an interval.
        await Eventually.TrueAsync("the new cluster is archived", async _ => (await _far.TryControlAsync("backup", "now")).ExitCode == 0, TimeSpan.FromMinutes(1));
        await _far.Member!.StopAsync();
        await using Installed restored = new("restored");
        await restored.ServeAsync("init", "--restore=latest", "--backup-url", Archive, "--backup-key-file", _far["pki/backup.keys"]);
        Assert.Equal("2", await restored.ControlAsync("get", "after", "--print-value-only"));
    }

    private static async Task<JsonNode> StatusAsync(Installed machine) =>
        JsonNode.Parse(await machine.ControlAsync("endpoint", "status", "-w", "json"))!.AsArray().Single(each => $"{each!["Endpoint"]}".EndsWith($":{machine.Port}", StringComparison.Ordinal))!["Status"]!;

    private async Task SetUpAsync()
    {
        Directory.CreateDirectory(_far["archive"]);
        _token = await _main[0].ServeAsync([.. Step("A preferred leader")[0][1..], "--backup-url", Archive, Linked(_main[0])]);

        // The standby comes first, and keeps no voter out.
        await _far.ServeAsync([.. Step("A standby")[0][1..], Linked(_far)]);
        await _main[1].ServeAsync("join", _token, Linked(_main[1]));
        await _main[2].ServeAsync("join", _token, Linked(_main[2]));
        Assert.DoesNotMatch("leader-priority|standby:", await File.ReadAllTextAsync(_main[2]["tenet.yaml"]));
        await _main[0].ControlAsync("user", "add", "app:secret");
        await _main[0].ControlAsync("quota", "set", "/limited/", "--keys", "7");
    }

    private async Task TakeOverAsync(int round)
    {
        Assert.Contains(", far, ", Assert.Single((await _main[0].ControlAsync("member", "list")).Split('\n'), static line => line.EndsWith("true", StringComparison.Ordinal)));
        await _main[0].ControlAsync("put", "before", $"{round}");
        DateTimeOffset written = DateTimeOffset.UtcNow;
        long revision = (long)(await StatusAsync(_main[0]))["header"]!["revision"]!;
        string note = _far["data/member/standby"];
        await Eventually.TrueAsync("the standby vouches for it", () => File.Exists(note) && DateTimeOffset.Parse(File.ReadAllText(note).Split(' ')[3], CultureInfo.InvariantCulture) > written);
        await Task.WhenAll(_main.Append(_far).Select(static machine => machine.Member!.KillAsync()));

        Stopwatch took = Stopwatch.StartNew();
        await _far.ServeAsync(Step("Take over")[0][1..]);
        await _far.ControlAsync("put", "after", $"{round}");
        output.WriteLine($"first write after {took.Elapsed.TotalSeconds:F1} s");
        Assert.InRange(took.Elapsed.TotalSeconds, 0, 30);
        Assert.Contains($"acknowledged before {(await File.ReadAllTextAsync(note)).Split(' ')[3][..19]}", _far.Member!.Log);
        Assert.Equal($"{round}", await _far.ControlAsync("get", "before", "--print-value-only"));
        Assert.InRange((long)(await StatusAsync(_far))["header"]!["revision"]!, revision + 100_000, long.MaxValue);
        Assert.Contains("compacted", (await _far.TryControlAsync("watch", "before", $"--rev={revision + 1}")).Errors);
        Assert.Equal("app\nroot", await _far.ControlAsync("user", "list"));
        Assert.Contains("/limited/", await _far.ControlAsync("quota", "list"));
        Assert.Equal(await File.ReadAllTextAsync(_main[0]["pki/ca.crt"]), await File.ReadAllTextAsync(_far["pki/ca.crt"]));
    }

    private async Task JoinAgainAsync(Installed machine)
    {
        string[][] steps = Step("The way back");
        Assert.Equal(["systemctl", "mv", "tenet"], steps.Select(static step => step[0]));
        await machine.Member!.EndsAsync();
        string Here(string path) => path.Replace("/var/lib/tenet", machine["data"], StringComparison.Ordinal);
        Directory.Move(Here(steps[1][1]), Here(steps[1][2]));
        await machine.ServeAsync(steps[2][1..]);
    }

    /// <summary>The words of each command in a block, without sudo.</summary>
    private string[][] Step(string heading, int number = 0) =>
    [
        .. ShippedFiles.Blocks("docs/operations/sites.md", heading, "sh")[number].Replace("$TOKEN", _token, StringComparison.Ordinal).Trim().Split('\n').Select(static line => line.Split(' ')[1..]),
    ];

    private string Linked(Installed machine)
    {
        _links.Add(new SiteLink(machine.Port + 1, caller => machine == _far || (_far.Member is { } far && SocketOwner.Is(far.Id, caller))));
        return $"--initial-advertise-peer-urls={_links[^1].Url}";
    }
}
