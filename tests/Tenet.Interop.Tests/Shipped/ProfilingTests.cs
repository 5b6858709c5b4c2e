using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped;

/// <summary>Runs the commands that a native member and the operations page advise, against that member.</summary>
[Trait("Run", "Long")]
public sealed class ProfilingTests : IDisposable
{
    private readonly Scratch _scratch = new();
    private readonly HttpClient _http = new();

    private Dictionary<string, string> Variables => new()
    {
        ["TMPDIR"] = _scratch.Path,
        ["PATH"] = $"{Host.Cached("tools")}:{Environment.GetEnvironmentVariable("PATH")}",

        // perf would copy programs into ~/.debug, and ask a server for symbols.
        ["PERF_BUILDID_DIR"] = _scratch["build-ids"],
        ["DEBUGINFOD_URLS"] = "",
    };

    public void Dispose()
    {
        _http.Dispose();
        _scratch.Dispose();
    }

    [ShippedFact]
    public async Task The_advised_commands_profile_a_native_member()
    {
        await using ServerProcess member = await StartAsync("--enable-pprof");
        string counters = Regex.Match(ShippedFiles.Text("docs/operations/README.md"), "`(dotnet-counters [^`]*)`").Groups[1].Value
            .Replace("<pid>", member.ProcessId.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);

        // People end these with Ctrl-C.
        Task<string[]> collected = Task.WhenAll(
            ShellAsync($"{await AdviceAsync(member, "profile")} -o perf.data -- sleep 2"),
            ShellAsync($"{await AdviceAsync(member, "trace")} --duration 00:00:00:02 -o all.nettrace"),
            ShellAsync($"{await AdviceAsync(member, "mutex")} --duration 00:00:00:01 -o locks.nettrace"),
            ShellAsync($"{counters} --duration 00:00:00:03"));
        while (!collected.IsCompleted)
            await PutAsync(member);
        string[] outputs = await collected;

        Assert.Contains("Tenet_Server_", await ShellAsync($"{await AdviceAsync(member, "symbol")} --stdio --no-inline -g none </dev/null"));
        Assert.True(HasEventsOfRuntime("all.nettrace"), outputs[1]);
        Assert.Contains("Trace completed", outputs[2]);

        // It shows as many metrics as fit on a screen.
        Assert.Matches(@"\[Tenet\]\s+etcd_\w+", outputs[3]);
    }

    [ShippedFact]
    public async Task The_diagnostic_socket_exists_only_with_the_flag_and_only_for_the_members_user()
    {
        await using (ServerProcess plain = await StartAsync())
            Assert.Empty(Sockets());

        await using ServerProcess member = await StartAsync("--enable-pprof");
        Assert.Equal("600", await Host.RunAsync("stat", "--format=%a", Assert.Single(Sockets())));
        await member.StopAsync();
        Assert.Empty(Sockets());
    }

    private Task<ServerProcess> StartAsync(params string[] flags) =>
        ServerProcess.StartAsync(Binaries.Built("tenet") with { Variables = Variables }, _scratch["data"], flags);

    private string[] Sockets() => Directory.GetFiles(_scratch.Path, "dotnet-diagnostic-*");

    private async Task<string> AdviceAsync(ServerProcess member, string page)
    {
        using HttpResponseMessage answer = await _http.GetAsync(new Uri($"http://{member.Endpoint}/debug/pprof/{page}"));
        return (await answer.Content.ReadAsStringAsync()).Split("Instead: ")[1].Trim();
    }

    /// <summary>The value is large, so that the member soon collects garbage, which is an event in a trace.</summary>
    private async Task PutAsync(ServerProcess member)
    {
        using StringContent put = new($$"""{"key":"a2V5","value":"{{new string('A', 20_000)}}"}""");
        using HttpResponseMessage answer = await _http.PostAsync(new Uri($"http://{member.Endpoint}/v3/kv/put"), put);
        answer.EnsureSuccessStatusCode();
    }

    private async Task<string> ShellAsync(string command) =>
        Host.Succeeded(await Tool.RunAsync("sh", ["-ec", $"cd {_scratch.Path}; {command}"], environment: Variables), [command]);

    /// <summary>A trace names a provider, in UTF-16, when it has an event of it.</summary>
    private bool HasEventsOfRuntime(string trace) =>
        File.ReadAllBytes(_scratch[trace]).AsSpan().IndexOf(Encoding.Unicode.GetBytes("Microsoft-Windows-DotNETRuntime\0")) >= 0;
}
