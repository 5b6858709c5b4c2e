using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Tenet.Client;

namespace Tenet.Samples.Tests.Documents;

/// <summary>Runs the service of three instances with the program, settings and commands of its page. Only the ports are others.</summary>
public sealed partial class ServiceSampleTests : IDisposable
{
    public const string Page = "docs/embedding-sample.md";

    private readonly TemporaryDirectory _directory = new();
    private readonly ConcurrentDictionary<string, int> _ports = [];
    private readonly ConcurrentQueue<string?> _output = [];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly List<Process> _running = [];
    private readonly int[] _all = [1, 2, 3];

    [Fact]
    public void The_program_compiles_without_a_warning() => Assert.NotEmpty(Compile());

    [LinuxFact]
    [Trait("Run", "Long")]
    public async Task Three_instances_share_settings_a_lock_and_a_job_and_start_cold()
    {
        await File.WriteAllBytesAsync(_directory["billing.dll"], Compile());
        await File.WriteAllTextAsync(_directory["appsettings.json"], Local(Document.Blocks(Page, "json").Single()));
        Array.ForEach(_all, Start);
        await ReadyAsync();
        string[] numbers = await Task.WhenAll(Enumerable.Range(0, 30).Select(i => InvoiceAsync(1 + i % 3)));
        Assert.Equal(Enumerable.Range(1, 30).Select(static i => $"A-{i}").Order(), numbers.Order());

        await using (TenetClient client = new(Local("127.0.0.1:12379")))
            await client.Kv.PutAsync("billing/settings/Series", "B-");
        foreach (int instance in _all)
            await Eventually.TrueAsync("the setting has arrived", async _ => await InvoiceAsync(instance) is ['B', ..]);

        int leader = await JobAsync(at: 1, other: 0);
        int survivor = leader % 3 + 1;
        await Packages.Command.RunAsync(_directory.Path, "sh", "-c", $"kill {_running[leader - 1].Id}");
        await _running[leader - 1].WaitForExitAsync().WaitAsync(Eventually.Limit);
        Assert.Equal(0, _running[leader - 1].ExitCode);
        await using (TenetClient client = new(Local($"127.0.0.1:{survivor}2379")))
            Assert.Equal(2, (await client.Kv.RangeAsync(KeyRange.Prefix("billing/locks/reminders/"))).Count);
        await JobAsync(survivor, other: leader);

        // The first instance is alone for longer than one load may take.
        int last = int.Parse((await InvoiceAsync(survivor))[2..], null);
        KillAll();
        Start(1);
        await Eventually.TrueAsync("it says why it waits", () => _output.Any(static line => line?.Contains("wait for a majority", StringComparison.Ordinal) == true));
        Array.ForEach(_all[1..], Start);
        await ReadyAsync();
        foreach (int instance in _all)
            Assert.Equal($"B-{++last}", await InvoiceAsync(instance));
    }

    public void Dispose()
    {
        KillAll();
        _http.Dispose();
        _directory.Dispose();
    }

    private static byte[] Compile() => Example.Emit(Document.Blocks(Page, "csharp").Single(), OutputKind.ConsoleApplication);

    [GeneratedRegex(@"(?<=127\.0\.0\.1:)\d+")]
    private static partial Regex Port();

    private string Local(string text) => Port().Replace(text, port => $"{_ports.GetOrAdd(port.Value, static _ => Ports.Next())}");

    private string Url(int instance, string path) => Local($"http://127.0.0.1:808{instance}/{path}");

    /// <summary>The program gets the libraries of these tests.</summary>
    private void Start(int instance)
    {
        string[] words = Local(Document.Blocks(Page, "sh").Single().Split('\n')[instance - 1]).Split(' ');
        string tests = Path.Combine(AppContext.BaseDirectory, "Tenet.Samples.Tests");
        string[] arguments = ["exec", "--depsfile", $"{tests}.deps.json", "--runtimeconfig", $"{tests}.runtimeconfig.json", "billing.dll", .. words[2..]];
        Process process = Process.Start(new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = _directory.Path, RedirectStandardOutput = true, RedirectStandardError = true })!;
        process.OutputDataReceived += (_, line) => _output.Enqueue(line.Data);
        process.ErrorDataReceived += (_, line) => _output.Enqueue(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        _running.Add(process);
    }

    private void KillAll()
    {
        foreach (Process process in _running)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        _running.Clear();
        _output.Clear();
    }

    private Task ReadyAsync() => Task.WhenAll(_all.Select(instance => Eventually.TrueAsync($"instance {instance} is ready", async _ =>
    {
        Assert.False(_running[instance - 1].HasExited, string.Join('\n', _output.TakeLast(30)));
        return await _http.GetStringAsync(Url(instance, "ready")) == "Healthy";
    })));

    private async Task<string> InvoiceAsync(int instance)
    {
        using HttpResponseMessage response = await _http.PostAsync(Url(instance, "invoices"), null);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }

    private async Task<int> JobAsync(int at, int other)
    {
        string name = "";
        await Eventually.TrueAsync("an instance runs the job", async _ => (name = await _http.GetStringAsync(Url(at, "reminders"))) != "" && name != $"n{other}");
        return name[1] - '0';
    }
}
