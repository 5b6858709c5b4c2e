namespace Tenet.Failures.Tests.Rig;

/// <summary>A member's process, with client certificates on both ports and a memory limit.</summary>
internal sealed class Member : IAsyncDisposable
{
    private readonly ServerBinary _binary;
    private readonly TestAuthority _authority;
    private readonly TestPair _pair;
    private readonly TestPair _rootPair;
    private RunningProgram? _program;
    private TenetClient? _root;

    public Member(string name, ServerBinary binary, TestAuthority authority, TestPair root)
    {
        (Name, _binary, _authority, _rootPair) = (name, binary, authority, root);
        _pair = authority.Issue(name, name, "127.0.0.1");
        int port = Ports.Next();
        Url = $"https://127.0.0.1:{port}";
        Relay = new Relay(port);
    }

    public string Name { get; }

    public string Url { get; }

    public string PeerUrl { get; } = Ports.NextUrl("https");

    public Relay Relay { get; }

    public RunningProgram Program => _program!;

    public bool IsRunning => _program is { HasExited: false, IsPaused: false };

    /// <summary>The operator's client. It does not go through the relay.</summary>
    public TenetClient Root => _root!;

    public Task StartAsync(MemberArguments arguments)
    {
        MemberTls tls = MemberTls.Of(_pair, _authority.File);
        string[] memoryLimit = _binary.IsEtcd ? [] : ["--memory-limit=512MiB"];
        _root = new TenetClient(new TenetClientOptions { Endpoints = [Url], TrustedCaFile = _authority.File, CertFile = _rootPair.CertFile, KeyFile = _rootPair.KeyFile });

        // Twice the default times, because many clusters share the machine.
        _program = (arguments with { ClientTls = tls, PeerTls = tls }).Start(_binary, [.. memoryLimit, "--heartbeat-interval=200", "--election-timeout=2000"]);
        return _program.ServesAsync(Wait.Limit);
    }

    public async Task KillAsync()
    {
        if (_program is null)
            return;
        await _program.DisposeAsync();
        await Root.DisposeAsync();
        (_program, _root) = (null, null);
    }

    public async ValueTask DisposeAsync()
    {
        Relay.Dispose();
        await KillAsync();
    }
}
