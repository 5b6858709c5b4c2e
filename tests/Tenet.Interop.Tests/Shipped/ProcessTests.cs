using Tenet.Interop.Tests.Limits;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped;

/// <summary>What Go's runtime does for etcd, in the shipped image (docs/reference/process.md).</summary>
[Collection(Images.Collection)]
[Trait("Run", "Long")]
public sealed class ProcessTests(Images images) : IDisposable
{
    private const string Data = "/var/lib/tenet";

    /// <summary>Tests that run in the background or under nohup would pass on that signals are ignored.</summary>
    private static readonly string[] DefaultSignals = ["env", "--default-signal"];

    private readonly Scratch _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [ShippedFact]
    public async Task With_a_soft_limit_of_1024_the_image_serves_5000_clients()
    {
        MemberArguments member = MemberArguments.OnFreePorts(Data).Alone();
        await using Container container = new(await ImageAsync() with { Launcher = ["prlimit", "--nofile=1024:8192"], Arguments = member.Build("--memory-limit=1GiB") });
        await container.ServesAsync();
        using Watchers crowd = new(member.ClientPort, 5000);
        Assert.Equal((5000, null), (crowd.Count, crowd.Refusal));
        await container.RunAsync("tenetctl", $"--endpoints={member.ClientUrl}", "put", "k", "to all");
        crowd.ReadEvent();
        Assert.StartsWith("WELL", await container.RunAsync("tenetctl", $"--endpoints={member.ClientUrl}", "status"));
    }

    [ShippedFact]
    public async Task A_command_of_lock_or_watch_inherits_the_limit_and_the_signals_that_etcdctl_gives_it()
    {
        await using ServerProcess server = await ServerProcess.StartAsync(Binaries.Subject, _scratch["data"]);
        await server.Client.PutAsync("k", "1");
        string[] show = ["--", "grep", "-hE", "^(Sig(Ign|Blk)|Max open files)", "/proc/self/status", "/proc/self/limits"];
        foreach (string[] command in (string[][])[["lock", "job", .. show], ["watch", "k", "--rev=1", .. show]])
        {
            foreach (string[] start in (string[][])[[], ["nohup"]])
            {
                string expected = await InheritedAsync(Binaries.Etcdctl);
                Assert.Matches("open files +1024 +8192", expected);
                Assert.Equal(expected, await InheritedAsync(Binaries.Built("tenetctl").Path));

                async Task<string> InheritedAsync(string tool)
                {
                    await using RunningProgram program = RunningProgram.Start(
                        ServerBinary.Native(tool, "prlimit"), ["--nofile=1024:8192", .. DefaultSignals, .. start, tool, $"--endpoints={server.Endpoint}", .. command]);
                    await Eventually.TrueAsync($"{tool} runs the command", () => program.Log.Contains("open files", StringComparison.Ordinal));
                    return program.Log[program.Log.IndexOf("Sig", StringComparison.Ordinal)..];
                }
            }
        }
    }

    [ShippedFact]
    public async Task As_process_1_a_signal_ends_the_programs_as_it_ends_etcds()
    {
        await using ServerProcess server = await ServerProcess.StartAsync(Binaries.Subject, _scratch["data"]);
        await server.Client.PutAsync("k", "ready");
        ContainerSettings image = await ImageAsync() with { Launcher = DefaultSignals, Volumes = [(Path.GetDirectoryName(Binaries.Etcdctl)!, "/etcd")] };
        foreach (string[] signals in (string[][])[["USR1", "PIPE", "TERM"], ["INT"], ["HUP"], ["QUIT"]])
        {
            Assert.Equal(await MemberEndsAsync("/etcd/etcd"), await MemberEndsAsync("tenet"));
            Assert.Equal(await ToolEndsAsync("/etcd/etcdctl", "watch", "k", "--rev=1"), await ToolEndsAsync("tenetctl", "watch", "k", "--rev=1"));
            Assert.Equal(await ToolEndsAsync("/etcd/etcdctl", "lock", $"ready-1{signals[0]}"), await ToolEndsAsync("tenetctl", "lock", $"ready-2{signals[0]}"));

            Task<string> MemberEndsAsync(string program) => EndsAsync([program, .. MemberArguments.OnFreePorts(Data).Alone().Build()], "serving client traffic");

            Task<string> ToolEndsAsync(string program, params string[] words) => EndsAsync([program, $"--endpoints={server.Endpoint}", .. words], "ready");

            async Task<string> EndsAsync(string[] command, string ready)
            {
                await using Container container = new(image with { EntryPoint = command });
                await Eventually.TrueAsync($"{command[0]} is ready", complaint => Task.FromResult(container.Log.Contains(ready, StringComparison.Ordinal) || complaint.Note(container.Log)));
                foreach (string signal in signals)
                    await container.SignalAsync(signal);
                return $"{string.Join(", ", signals)}: {await container.EndsAsync()}";
            }
        }

        await using Container unread = new(image with
        {
            Launcher = ["bash", "-o", "pipefail", "-c", "\"$@\" | head -1", "bash"],
            EntryPoint = ["tenetctl", $"--endpoints={server.Endpoint}", "watch", "k", "--rev=1"],
        });
        Assert.Equal(141, await unread.EndsAsync());
    }

    [ShippedTheory]
    [InlineData("/proc")]
    [InlineData("/etc")]
    [InlineData("/proc /etc /usr/share/zoneinfo")]
    public async Task The_programs_work_on_a_read_only_root_without_HOME_and_without(string emptied)
    {
        using TestAuthority authority = new(Directory.CreateDirectory(_scratch["data/archive"]).Parent!.FullName);
        TestPair pair = authority.Issue("pair", "root", "127.0.0.1");
        await File.WriteAllTextAsync(_scratch["data/keys"], Convert.ToBase64String(new byte[32]));
        await Host.RunAsync("chown", "-R", "2379", _scratch["data"]);
        MemberTls tls = new($"/data/{Path.GetFileName(pair.CertFile)}", $"/data/{Path.GetFileName(pair.KeyFile)}", "/data/ca.pem");
        MemberArguments member = (MemberArguments.OnFreePorts("/data/member", scheme: "https") with { ClientTls = tls, PeerTls = tls, MetricsUrl = Ports.NextUrl() }).Alone();
        string[] archive = ["--backup-url=file:///data/archive", "--backup-key-file=/data/keys"];
        await using Container container = new(await ImageAsync() with
        {
            Options = [.. emptied.Split(' ').SelectMany(static directory => (string[])["--tmpfs", directory, "--remount-ro", directory])],
            ReadOnlyRoot = true,
            Volumes = [(_scratch["data"], "/data")],
            Variables = ["TZ=Asia/Tokyo"],
            Arguments = member.Build([.. archive, "--backup-interval=100ms", "--enable-pprof"]),
        });
        await container.ServesAsync();
        string[] ctl = ["tenetctl", $"--endpoints={member.ClientUrl}", $"--cacert={tls.CaFile}", $"--cert={tls.CertFile}", $"--key={tls.KeyFile}"];
        await container.RunAsync([.. ctl, "put", "key", "value"]);
        Assert.Equal("locked", await container.RunAsync([.. ctl, "lock", "job", "echo", "locked"]));
        await container.RunAsync([.. ctl, "defrag"]);
        Assert.StartsWith("WELL", await container.RunAsync([.. ctl, "status"]));
        await container.RunAsync([.. ctl, "snapshot", "save", "/data/all.db"]);
        await container.RunAsync("tenetutl", "snapshot", "restore", "/data/all.db", "--data-dir=/data/restored");
        await container.RunAsync("tenetutl", "doctor", "/data/restored");
        await Eventually.TrueAsync("the archive has the key", async complaint =>
        {
            ToolResult read = await container.TryAsync(["env", "TMPDIR=/data", "tenetutl", "backup", "get", "key", .. archive]);
            return read.Output.Contains("value", StringComparison.Ordinal) || complaint.Note(read.Output + read.Errors);
        });

        bool hasProc = !emptied.Contains("/proc", StringComparison.Ordinal);
        using HttpClient http = new();
        string metrics = await http.GetStringAsync(new Uri($"{member.MetricsUrl}/metrics"));
        Assert.Contains("\nprocess_max_fds ", metrics);
        Assert.Equal(hasProc, metrics.Contains("\nprocess_start_time_seconds ", StringComparison.Ordinal));

        // Neither a key nor a time is guessed.
        ToolResult bytes = await container.TryAsync(["sh", "-c", "\"$@\" put \"$(printf '\\377')\" 1", "sh", .. ctl]);
        Assert.Contains(hasProc ? "OK" : "cannot be read without /proc", bytes.Output + bytes.Errors);
        ToolResult time = await container.TryAsync([.. ctl, "get", "key", "--at=2999-01-01 12:00"]);
        Assert.Contains(emptied.Contains("zoneinfo", StringComparison.Ordinal) ? "TZ names none that this machine has" : "2999-01-01T03:00:00Z", time.Errors);

        Assert.Equal(0, await container.StopAsync());
        Assert.DoesNotContain("Exception", container.Log);
    }

    [ShippedFact]
    public async Task Without_proc_a_proxy_and_a_gateway_serve_and_the_flag_that_needs_it_says_so()
    {
        await using ServerProcess server = await ServerProcess.StartAsync(Binaries.Subject, _scratch["data"]);
        ContainerSettings bare = await ImageAsync() with { Options = ["--tmpfs", "/proc", "--tmpfs", "/etc"], ReadOnlyRoot = true };
        foreach (string command in (string[])["grpc-proxy", "gateway"])
        {
            string address = $"127.0.0.1:{Ports.Next()}";
            await using Container proxy = new(bare with { Arguments = [command, "start", $"--endpoints={server.Endpoint}", $"--listen-addr={address}"] });
            await proxy.ServesAsync();
            Assert.Equal("OK", await proxy.RunAsync("tenetctl", $"--endpoints={address}", "put", "k", "1"));
        }

        await using Container refused = new(bare with { ReadOnlyRoot = false, Arguments = MemberArguments.OnFreePorts(Data).Alone().Build("--same-user-only") });
        Assert.Equal(1, await refused.EndsAsync());
        Assert.Contains("--same-user-only needs /proc", refused.Log);
    }

    private async Task<ContainerSettings> ImageAsync() => new(await images.GetAsync("tenet:local"));
}
