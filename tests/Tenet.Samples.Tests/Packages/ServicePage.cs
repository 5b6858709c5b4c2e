using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Tenet.Samples.Tests.Documents;

namespace Tenet.Samples.Tests.Packages;

/// <summary>Does what the page about settings, locks and a job says, with its program, files and commands. Only the ports are others.</summary>
internal sealed class ServicePage(PackageFeed feed) : IDisposable
{
    public const string Path = "docs/service.md";

    private const string First = "5% off, run by ann and bob and eve";

    private readonly string[] _commands = Document.Blocks(Path, "sh");
    private readonly string _settings = Document.Blocks(Path, "yaml").Single();
    private readonly string[] _urls = [Ports.NextUrl(), Ports.NextUrl(), Ports.NextUrl()];
    private readonly ConcurrentQueue<string>[] _logs = [[], [], []];
    private readonly List<Process> _running = [];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public async Task RunAsync()
    {
        await feed.BuildAsync("store", Document.Blocks(Path, "csharp").Single(), "-o", "store/out");
        await File.WriteAllTextAsync(feed.PathOf("store/appsettings.json"), Document.Blocks(Path, "json").Single());
        await ShellAsync(_commands[0]);
        await ImportAsync(_settings);
        for (int instance = 0; instance < _urls.Length; instance++)
            Start(instance);
        await AllShowAsync(First);
        await Eventually.TrueAsync("all are registered and stand for the job", async _ =>
            (await ShellAsync("tenetctl get /app/services/ --prefix --print-value-only")).Split('\n').Length == 3 && (await CandidatesAsync()).Length == 3);
        string[] candidates = await CandidatesAsync();
        string ticket = await PostAsync(0, "tickets/ann");
        long good = (long)JsonNode.Parse(await ShellAsync("tenetctl get none -w json"))!["header"]!["revision"]!;

        // One instance or another holds the lock all the time.
        using CancellationTokenSource done = new();
        Task<int[]> reports = Task.WhenAll(Enumerable.Range(0, 3).Select(instance => ReportAsync(instance, done.Token)));
        string second = _settings.Replace("5", "7", StringComparison.Ordinal).Replace(", eve", "", StringComparison.Ordinal);
        Assert.Contains("delete  /app/settings/Shop/Admins/2", await ImportAsync(second), StringComparison.Ordinal);
        await AllShowAsync("7% off, run by ann and bob");
        await ImportAsync(second.Replace("7", "5%", StringComparison.Ordinal));
        await Eventually.TrueAsync("all refuse the change", () => Counts("fail validation").All(static count => count > 0));
        await AllShowAsync("7% off, run by ann and bob");

        // The operator takes the wider prefix, which has the locks too.
        string rollback = _commands[3].Replace("settings/", "", StringComparison.Ordinal).Replace("10m", $"{good}", StringComparison.Ordinal);
        Assert.Contains("belong to locks or elections", await ShellAsync($"{rollback} --yes"), StringComparison.Ordinal);
        await AllShowAsync(First);
        await done.CancelAsync();

        Assert.DoesNotContain(0, await reports);
        Assert.Equal(candidates, await CandidatesAsync());
        foreach (string url in _urls)
            Assert.Equal("ann", await _http.GetStringAsync($"{url}/tickets/{ticket}"));
        await Eventually.TrueAsync("the logs have arrived", () => Counts("new settings").All(static count => count >= 2));
        Assert.Equal([2, 2, 2], Counts("new settings"));
        Assert.Equal([1, 1, 1], Counts("fail validation"));
        Assert.Equal([0, 0, 0], Counts("fail: ").Zip(Counts("warn: Tenet"), static (failures, warnings) => failures + warnings));
        JsonObject cached = JsonNode.Parse(await File.ReadAllTextAsync(feed.PathOf("store/cache1.json")))!.AsObject();
        Assert.All(cached, static pair => Assert.StartsWith("settings/Shop/", pair.Key, StringComparison.Ordinal));
    }

    public void Dispose()
    {
        foreach (Process process in _running)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        _http.Dispose();
    }

    private Task<string> ShellAsync(string script) => feed.RunOnMachineAsync($"cd store; {script}");

    private async Task<string> ImportAsync(string settings)
    {
        await File.WriteAllTextAsync(feed.PathOf("store/shop.yaml"), settings);
        return await ShellAsync(_commands[2]);
    }

    private void Start(int instance)
    {
        string[] words = _commands[1].Split('\n')[instance].Replace($"http://127.0.0.1:808{instance + 1}", _urls[instance], StringComparison.Ordinal).Split(' ');
        Process process = Command.Start(feed.PathOf("store"), words[0], words[1..]);
        process.OutputDataReceived += (_, line) => _logs[instance].Enqueue(line.Data ?? "");
        process.ErrorDataReceived += (_, line) => _logs[instance].Enqueue(line.Data ?? "");
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        _running.Add(process);
    }

    private int[] Counts(string text) => [.. _logs.Select(log => log.Count(line => line.Contains(text, StringComparison.Ordinal)))];

    private async Task<string[]> CandidatesAsync() =>
        [.. JsonNode.Parse(await ShellAsync("tenetctl lock /app/locks/sweeper --who -w json"))!.AsArray().Select(static place => place!.ToJsonString())];

    private Task AllShowAsync(string settings) => Task.WhenAll(_urls.Select((url, instance) => Eventually.TrueAsync($"{url} has {settings}", async _ =>
    {
        Assert.False(_running[instance].HasExited, string.Join('\n', _logs[instance].TakeLast(30)));
        return await _http.GetStringAsync($"{url}/shop") == settings;
    })));

    private async Task<string> PostAsync(int instance, string path)
    {
        using HttpResponseMessage response = await _http.PostAsync($"{_urls[instance]}/{path}", null);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }

    private async Task<int> ReportAsync(int instance, CancellationToken done)
    {
        int count = 0;
        for (; !done.IsCancellationRequested; count++)
            await PostAsync(instance, "report");
        return count;
    }
}
