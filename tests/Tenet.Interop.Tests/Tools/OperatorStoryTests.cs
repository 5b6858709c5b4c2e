using System.Diagnostics;
using System.Text.Json;
using Tenet.Interop.Tests.Faults;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Tools;

/// <summary>A bad day of an operator, with TLS and users. Every command is a line for a real shell.</summary>
public sealed class OperatorStoryTests : IDisposable
{
    private const string Password = "the-password-of-root";
    private const string WhatEtcdDoes = "etcd knows neither its callers nor the times of revisions";

    private readonly Scratch _scratch = new();
    private string _operator = "";
    private string _batchJob = "";

    public void Dispose() => _scratch.Dispose();

    [TenetOnlyFact(WhatEtcdDoes)]
    [Trait("Run", "Long")]
    public Task A_flood_is_found_and_removed_and_a_deleted_prefix_comes_back() => TellAsync(TimeSpan.FromSeconds(5), static age => $"{(int)age.TotalSeconds - 1}s");

    [TenetOnlyFact(WhatEtcdDoes)]
    [Trait("Run", "Long")]
    public Task The_prefix_comes_back_as_it_was_two_minutes_ago() => TellAsync(TimeSpan.FromSeconds(122), static _ => "2m");

    /// <param name="quiet">How long nothing is written before somebody deletes the prefix.</param>
    /// <param name="ago">What the operator types, from the time since the flood was deleted.</param>
    private async Task TellAsync(TimeSpan quiet, Func<TimeSpan, string> ago)
    {
        await using ServerProcess member = await StartAsync();
        await RunAsync($"printf 'a\\0b\\r\\n\\xff' | {_operator} put $'/config/\\xfe odd' && {_operator} put /config/database 'host: db'");
        await RunAsync($"for i in $(seq 5); do {_operator} put /other/$i v; done");
        string[] configuration = await ConfigurationAsync();

        // A client floods one prefix until the alarm. Larger values would leave so many free pages that a defragmentation is enough.
        ToolResult flood = await TryAsync($"for i in $(seq 50); do head -c 100000 /dev/urandom | {_batchJob} put /jobs/results/$i || break; done");
        Assert.Contains("database space exceeded", flood.Errors);

        // usage names the prefix, and top the client.
        string usage = await RunAsync($"{_operator} usage");
        JsonElement top = JsonElement.Parse(await RunAsync($"{_operator} top --totals --interval=100ms -w json"))[0];
        Assert.Contains("The NOSPACE alarm is raised", usage);
        Assert.Matches(@"PREFIX\n +>99% .* /jobs/\n", usage);
        Assert.Equal(("user:batch", "/jobs/results/"), (Busiest(top, "callers"), Busiest(top, "prefixes")));

        // The operator pastes the commands, and types the password.
        string[] commands = [.. usage[usage.IndexOf("DELETE", StringComparison.Ordinal)..].Split('\n', StringSplitOptions.RemoveEmptyEntries).Skip(1)];
        Assert.DoesNotContain(Password, usage);
        Assert.EndsWith(" del --in-parts --prefix /jobs/results/", commands[0]);
        await RunAsync(commands[0], input: Password);
        Stopwatch unchanged = Stopwatch.StartNew();
        foreach (string command in commands[1..])
            await RunAsync(command, input: Password);
        Assert.Equal("", await RunAsync($"{_operator} alarm list"));
        Assert.DoesNotContain("What would free", await RunAsync($"{_operator} usage"));

        // Somebody deletes a prefix. A member knows its times to the second, so the state before has to last a few.
        await Eventually.TrueAsync("the keys are old enough", _ => Task.FromResult(unchanged.Elapsed > quiet), quiet + Eventually.Limit);
        Assert.Equal("2\n", await RunAsync($"{_operator} del --prefix /config/"));
        await RunAsync($"{_operator} rollback /config/ --to {ago(unchanged.Elapsed)} --yes");

        Assert.Equal(2, configuration.Length);
        Assert.Equal(configuration, await ConfigurationAsync());
    }

    private static string? Busiest(JsonElement top, string table) =>
        top.GetProperty(table).EnumerateArray().MaxBy(static row => row.GetProperty("received_bytes").GetInt64()).GetProperty("name").GetString();

    private static Task<ToolResult> TryAsync(string line, string? input = null)
    {
        ServerBinary tool = Binaries.Built("tenetctl");
        string program = string.Join(' ', tool.Prefix.Prepend(tool.FileName).Select(static word => $"'{word}'"));
        return Tool.RunAsync("bash", ["-c", $"tenetctl() {{ {program} \"$@\"; }}; {line}"], input, new Dictionary<string, string>
        {
            ["ETCDCTL_DIAL_TIMEOUT"] = "30s",
            ["ETCDCTL_COMMAND_TIMEOUT"] = "30s",
        });
    }

    private static async Task<string> RunAsync(string line, string? input = null)
    {
        ToolResult run = await TryAsync(line, input);
        Assert.True(run.ExitCode == 0, $"{line}\n{run.Output}{run.Errors}");
        return run.Output;
    }

    private async Task<string[]> ConfigurationAsync() =>
    [
        .. JsonElement.Parse(await RunAsync($"{_operator} get --prefix /config/ -w json")).GetProperty("kvs").EnumerateArray()
            .Select(static pair => $"{pair.GetProperty("key")} {pair.GetProperty("value")}"),
    ];

    /// <summary>The operator has a password. The batch job is known by its certificate.</summary>
    private async Task<ServerProcess> StartAsync()
    {
        using TestAuthority authority = new(_scratch.Path);
        TestPair own = authority.Issue("member", "member", "127.0.0.1");
        string url = $"https://127.0.0.1:{Ports.Next()}";
        string anybody = ToolWith(authority.Issue("laptop", "laptop"));
        (_operator, _batchJob) = ($"{anybody} --user root:{Password}", ToolWith(authority.Issue("batch", "batch")));
        ServerProcess member = await ServerProcess.StartAsync(
            Binaries.Subject,
            _scratch["data"],
            [
                "--listen-client-urls", url, "--advertise-client-urls", url, "--cert-file", own.CertFile, "--key-file", own.KeyFile,
                "--trusted-ca-file", authority.File, "--client-cert-auth", "--quota-backend-bytes", "4000000",
            ]);
        string[] commands =
        [
            $"user add root:{Password}", "user grant-role root root", "user add batch --no-password", "role add jobs",
            "role grant-permission jobs readwrite /jobs/ --prefix", "user grant-role batch jobs", "auth enable",
        ];
        try
        {
            foreach (string command in commands)
                await RunAsync($"{anybody} {command}");
            return member;
        }
        catch
        {
            await member.DisposeAsync();
            throw;
        }

        string ToolWith(TestPair pair) => $"tenetctl --endpoints {url} --cacert '{authority.File}' --cert '{pair.CertFile}' --key '{pair.KeyFile}'";
    }
}
