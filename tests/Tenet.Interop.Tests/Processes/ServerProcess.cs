using Tenet.Interop.Tests.Wire;

namespace Tenet.Interop.Tests.Processes;

/// <summary>A running server of one member. Both kinds are told the same peer and client URLs, so that all identifiers come out equal.</summary>
internal sealed class ServerProcess : IAsyncDisposable
{
    public const string PeerUrl = "http://127.0.0.1:23800";
    public const string ClientUrl = "http://127.0.0.1:23790";

    private readonly RunningProgram _program;

    private ServerProcess(ServerBinary binary, string dataDirectory, string[] flags)
    {
        MemberArguments member = WithFixedIdentity(MemberArguments.OnFreePorts(dataDirectory));
        DataDirectory = dataDirectory;
        Port = member.ClientPort;
        _program = member.Start(binary, ["--bcrypt-cost", "4", .. flags]);
        Client = new EtcdClient(Port);
    }

    public ServerBinary Binary => _program.Binary;

    public string DataDirectory { get; }

    public int Port { get; }

    public EtcdClient Client { get; }

    public int ProcessId => _program.Id;

    public string Endpoint => $"127.0.0.1:{Port}";

    public string Log => _program.Log;

    public static MemberArguments WithFixedIdentity(MemberArguments member) => (member with { AdvertisedClientUrl = ClientUrl, AdvertisedPeerUrl = PeerUrl }).Alone();

    /// <summary>Starts a server and waits until it serves.</summary>
    public static async Task<ServerProcess> StartAsync(ServerBinary binary, string dataDirectory, params string[] flags)
    {
        ServerProcess server = new(binary, dataDirectory, flags);
        try
        {
            await server._program.ServesAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a server that is expected to give up, and waits for its end.</summary>
    public static async Task<ToolResult> StartAndFailAsync(ServerBinary binary, string dataDirectory, params string[] flags)
    {
        await using ServerProcess server = new(binary, dataDirectory, flags);
        Task first = await Task.WhenAny(server._program.Ready, server._program.Exit, Task.Delay(RunningProgram.Limit));
        Assert.False(first == server._program.Ready, $"{binary} started although it should not have:\n{server.Log}");
        Assert.True(server._program.HasExited, $"{binary} hangs; it said:\n{server.Log}");
        return new(await server._program.EndsAsync(), "", server.Log);
    }

    /// <summary>kill -9.</summary>
    public Task KillAsync() => _program.KillAsync();

    /// <summary>SIGTERM; the exit code.</summary>
    public Task<int> StopAsync() => _program.StopAsync();

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _program.DisposeAsync();
    }
}
