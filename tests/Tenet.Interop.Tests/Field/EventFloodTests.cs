using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Tenet.Interop.Tests.Processes;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Field;

/// <summary>Events that would fill the database twice meet the quota of their prefix.</summary>
[Collection(nameof(FieldTests))]
public sealed class EventFloodTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Prefix = "/registry/events/";
    private const int Flooders = 4;
    private const int EventsEach = 80;
    private const int EventBytes = 50_000;
    private const int LimitBytes = 2_000_000;

    private ServerProcess _member = null!;
    private ApiServer _server = null!;
    private int _rounds;

    private Site Site { get; } = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Site.DisposeAsync();

    [KubernetesFact]
    [Trait("Run", "Long")]
    public async Task A_flood_of_events_is_refused_while_pods_and_leases_go_on()
    {
        await StartAsync();
        await CtlAsync("quota", "set", Prefix, $"--bytes={LimitBytes}");

        Task<ToolResult[]> flood = Task.WhenAll(Enumerable.Range(0, Flooders).Select(number => SendEventsAsync($"flood{number}", EventsEach)));
        while (!flood.IsCompleted)
            await WorkAsync();
        await WorkAsync();

        string[] refusals = [.. (await flood).SelectMany(static result => result.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries))];
        JsonNode quota = JsonNode.Parse(await CtlAsync("quota", "list", "--write-out=json"))![0]!;
        output.WriteLine($"{_rounds} rounds of work, {quota.ToJsonString()}, {refusals.Length} refusals: {refusals.FirstOrDefault()}");
        Assert.InRange((int)quota["bytes"]!, LimitBytes - 2 * EventBytes, LimitBytes + Flooders * EventBytes);
        Assert.Equal(Flooders * EventsEach - (int)quota["keys"]!, refusals.Length);
        Assert.All(refusals, static refusal => Assert.Contains(Prefix, refusal));
        Assert.Equal("", await CtlAsync("alarm", "list"));
        await OnceAsync("get", "--raw=/readyz");

        // Neither the API server nor its client has repeated a refused write.
        using HttpClient http = new();
        string metrics = await http.GetStringAsync(new Uri($"http://{_member.Endpoint}/metrics"));
        Assert.Equal($"{refusals.Length}", Regex.Match(metrics, @"\ntenet_prefix_quota_refusals_total (\d+)").Groups[1].Value);

        await OnceAsync("delete", "--raw=/api/v1/namespaces/default/events");
        Assert.Equal("", (await SendEventsAsync("later", 1)).Errors);
    }

    private async Task StartAsync()
    {
        _member = await ServerProcess.StartAsync(Binaries.Built("tenet"), Site["data"], $"--quota-backend-bytes={Flooders * EventsEach * EventBytes / 2}");
        Site.AtEnd(() => _member.DisposeAsync().AsTask());
        _server = new(Site);
        await _server.StartAsync($"--etcd-servers=http://{_member.Endpoint}");
        await _server.KubectlAsync("create", "serviceaccount", "default");
        await File.WriteAllTextAsync(Site["lease.json"], """{"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{"name":"node"}}""");
        await _server.KubectlAsync("create", "--validate=false", $"--filename={Site["lease.json"]}");
    }

    private async Task<ToolResult> SendEventsAsync(string name, int count)
    {
        string file = Site[$"{name}.json"];
        string message = new('x', EventBytes);
        await File.WriteAllLinesAsync(file, Enumerable.Range(0, count).Select(i =>
            $$"""{"apiVersion":"v1","kind":"Event","metadata":{"name":"{{name}}-{{i}}"},"involvedObject":{"kind":"Pod","namespace":"default","name":"web"},"message":"{{message}}"}"""));
        return await Tool.RunAsync(ApiServer.Kubectl, [.. _server.KubectlFlags, "create", "--validate=false", $"--filename={file}"]);
    }

    private async Task WorkAsync()
    {
        _rounds++;
        await OnceAsync("run", $"pod-{_rounds}", "--image=none");
        await OnceAsync("patch", "lease/node", $$"""--patch={"spec":{"leaseTransitions":{{_rounds}} } }""");
    }

    /// <summary>Runs kubectl, which must succeed at the first try.</summary>
    private Task<string> OnceAsync(params string[] words) => Tool.OutputAsync(ApiServer.Kubectl, [.. _server.KubectlFlags, .. words]);

    private Task<string> CtlAsync(params string[] words)
    {
        ServerBinary tool = Binaries.Built("tenetctl");
        return Tool.OutputAsync(tool.FileName, [.. tool.Prefix, $"--endpoints={_member.Endpoint}", "--dial-timeout=30s", "--command-timeout=30s", .. words]);
    }
}
