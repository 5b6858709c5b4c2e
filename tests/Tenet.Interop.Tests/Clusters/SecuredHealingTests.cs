using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Clusters;

/// <summary>Both kinds of healing as a deployment meets them: with mutual TLS, users, and a database that is larger than the member's heap.</summary>
public sealed class SecuredHealingTests : IAsyncLifetime, IDisposable
{
    private const int HeapBytes = 96 << 20;
    private const int Megabytes = 120;

    private readonly Scratch _scratch = new();
    private readonly TestAuthority _authority;
    private readonly TestPair _pair;
    private readonly TestPair _caller;
    private readonly MemberArguments[] _members;
    private readonly RunningProgram?[] _programs = new RunningProgram?[3];

    public SecuredHealingTests()
    {
        _members = MemberArguments.Founders(3, _scratch.Path, "https");
        _authority = new TestAuthority(_scratch.Path);
        _pair = _authority.Issue("member", "member", "127.0.0.1");
        _caller = _authority.Issue("root", "root");
    }

    [InteropFact]
    [Trait("Run", "Long")]
    public async Task A_damaged_database_and_a_damaged_log_heal()
    {
        await Task.WhenAll(Enumerable.Range(0, 3).Select(index => Start(index).ServesAsync()));
        await CtlAsync(0, null, "user", "add", "root", "--no-password");
        await CtlAsync(0, null, "user", "grant-role", "root", "root");
        await CtlAsync(0, null, "user", "add", "alice:secret");
        await CtlAsync(0, null, "auth", "enable");
        await CtlAsync(0, null, "put", "marked", "MARK");
        for (int i = 0; i < Megabytes; i++)
            await CtlAsync(0, new string('v', 1 << 20), "put", $"large/{i}");
        await CtlAsync(2, null, "get", "marked");
        string members = await CtlAsync(0, null, "member", "list");

        await _programs[2]!.StopAsync();
        HealingTests.Rot(_scratch["m2"]);
        await HealsAsync(2);
        Assert.Equal(members, await CtlAsync(2, null, "member", "list"));

        await _programs[1]!.StopAsync();
        await using (FileStream log = File.OpenWrite(Directory.GetFiles(Path.Combine(_scratch["m1"], "member", "wal"), "*.wal").Max()!))
        {
            log.Position = 20;
            await log.WriteAsync(new byte[] { 1, 2, 3, 4, 5, 6, 7, 8 });
        }

        await HealsAsync(1);
        Assert.Equal(2, (await CtlAsync(1, null, "member", "list")).Trim().Split('\n').Intersect(members.Trim().Split('\n')).Count());
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (RunningProgram program in _programs.OfType<RunningProgram>())
            await program.DisposeAsync();
    }

    public void Dispose()
    {
        _authority.Dispose();
        _scratch.Dispose();
    }

    private async Task HealsAsync(int index)
    {
        await _programs[index]!.DisposeAsync();
        await Start(index).ServesAsync(more: TimeSpan.FromMinutes(1));

        // A database of this size has a checkpoint, so not the start finds its damage, but the scrub that begins a minute later.
        string[] SetAside() => Directory.GetDirectories(_scratch[$"m{index}"], "member.damaged-*");
        await Eventually.TrueAsync("the damaged data is set aside", _ => Task.FromResult(SetAside().Length > 0), TimeSpan.FromMinutes(2));
        await Eventually.TrueAsync("it serves", async _ => (await RunAsync(index, null, "get", "marked")).ExitCode == 0);
        Assert.Single(SetAside());
        Assert.Equal("MARK", (await CtlAsync(index, null, "get", "marked", "--print-value-only")).Trim());
        Assert.Equal(Megabytes, (await CtlAsync(index, null, "get", "large/", "--prefix", "--keys-only")).Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        ToolResult denied = await RunAsync(index, null, "--user", "alice:secret", "get", "marked");
        Assert.Contains("permission denied", denied.Errors, StringComparison.Ordinal);
    }

    private RunningProgram Start(int index)
    {
        ServerBinary bounded = Binaries.Subject with { FileName = "env", Prefix = [$"DOTNET_GCHeapHardLimit={HeapBytes:x}", Binaries.Subject.FileName, .. Binaries.Subject.Prefix] };
        MemberTls tls = MemberTls.Of(_pair, _authority.File);
        MemberArguments member = _members[index] with { ClientTls = tls, PeerTls = tls };
        return _programs[index] = member.Start(bounded, "--bcrypt-cost", "4", "--snapshot-count", "10", "--snapshot-catchup-entries", "5");
    }

    private async Task<string> CtlAsync(int index, string? input, params string[] arguments)
    {
        ToolResult result = await RunAsync(index, input, arguments);
        Assert.True(result.ExitCode == 0, $"{string.Join(' ', arguments)}: {result.Errors}\n{_programs[index]!.Log}");
        return result.Output;
    }

    private Task<ToolResult> RunAsync(int index, string? input, params string[] arguments) => Tool.RunAsync(
        Binaries.Etcdctl,
        ["--endpoints", _members[index].ClientUrl, "--cacert", _authority.File, "--cert", _caller.CertFile, "--key", _caller.KeyFile, "--command-timeout", "60s", .. arguments],
        input);
}
