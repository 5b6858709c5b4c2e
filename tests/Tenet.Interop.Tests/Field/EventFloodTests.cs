using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Tenet.Interop.Tests.Processes;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Field;

/// <summary>Floods of Events and pods meet the quota of their prefix, and kubectl cleans up.</summary>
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

        // The API server can write an Event of its own at its start, and the quota counts that too.
        string[] keys = (await CtlAsync("get", "--prefix", "--keys-only", Prefix)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        string[] others = [.. keys.Where(static key => !key.StartsWith($"{Prefix}default/flood", StringComparison.Ordinal))];
        output.WriteLine($"other Events: {string.Join(", ", others)}");
        Assert.Equal(keys.Length, (int)quota["keys"]!);
        Assert.Equal(Flooders * EventsEach - refusals.Length, keys.Length - others.Length);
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

    [KubernetesFact]
    [Trait("Run", "Long")]
    public async Task Kubectl_empties_a_full_and_an_overfull_prefix_of_pods_with_finalizers_and_grace_periods()
    {
        await StartAsync();
        foreach (string limit in new[] { "20KiB", "2KiB" })
        {
            await CtlAsync("quota", "set", "/registry/pods/", "--bytes=20KiB");
            ToolResult[] flood = await Task.WhenAll(Enumerable.Range(0, Flooders).Select(number => SendPodsAsync($"flood{number}", 10)));
            Assert.Contains(flood, static result => result.Errors.Contains("Delete keys there", StringComparison.Ordinal));
            await CtlAsync("quota", "set", "/registry/pods/", $"--bytes={limit}");
            string[] pods = (await OnceAsync("get", "pods", "--output=name")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
            await GrowUntilRefusedAsync(pods[0]);

            await OnceAsync("delete", "pods", "--all", "--wait=false");
            Assert.Equal(pods.Select(static _ => "30"), (await OnceAsync("get", "pods", "--output=jsonpath={..deletionGracePeriodSeconds}")).Split(' '));

            // The kubelet reports that a pod has stopped, and ends its grace period. Then a controller removes its finalizer.
            await OnceAsync(["patch", .. pods, "--subresource=status", $$"""--patch={"status":{"phase":"Failed","message":"{{new string('x', 1_000)}}"} }"""]);
            await OnceAsync("delete", "pods", "--all", "--wait=false", "--force", "--grace-period=0");
            await OnceAsync(["patch", .. pods, """--patch={"metadata":{"finalizers":null}}"""]);
            Assert.Equal("", await OnceAsync("get", "pods", "--output=name"));
        }

        Assert.Equal("", (await SendPodsAsync("later", 1)).Errors);
    }

    /// <summary>Leaves less of the reserve for ordinary writes than the deletion of all pods needs.</summary>
    private async Task GrowUntilRefusedAsync(string pod)
    {
        int length = 0;
        for (int step = 4_000; step > 10 && length < 100_000;)
        {
            ToolResult result = await Tool.RunAsync(ApiServer.Kubectl, [.. _server.KubectlFlags, "annotate", "--overwrite", pod, $"log={new string('x', length + step)}"]);
            if (result.ExitCode == 0)
                length += step;
            else
                step /= 2;
        }

        Assert.InRange(length, 60_000, 70_000);
    }

    private async Task<ToolResult> SendPodsAsync(string name, int count)
    {
        const string Spec = """{"nodeName":"node","containers":[{"name":"app","image":"none"}]}""";
        string file = Site[$"{name}.json"];
        await File.WriteAllLinesAsync(file, Enumerable.Range(0, count).Select(i =>
            $$"""{"apiVersion":"v1","kind":"Pod","metadata":{"name":"{{name}}-{{i}}","finalizers":["example.com/keep"]},"spec":{{Spec}} }"""));
        return await Tool.RunAsync(ApiServer.Kubectl, [.. _server.KubectlFlags, "create", "--validate=false", $"--filename={file}"]);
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
