namespace Tenet.Client.Tests.Servers;

/// <summary>Which program answers a test's calls.</summary>
public enum ServerKind
{
    /// <summary>A member in this process, or a process of it where .NET is older than 10.</summary>
    Tenet,

    /// <summary>A process of etcd 3.5.30.</summary>
    Etcd,
}

/// <summary>One member, on loopback, that can be stopped and started again at the same place.</summary>
internal abstract class TestServer : IAsyncDisposable
{
    private readonly string _scratch = Directory.CreateTempSubdirectory("tenet-client-").FullName;

    public int Port { get; } = Ports.Next();

    public string Endpoint => $"127.0.0.1:{Port}";

    protected string DataDirectory => Path.Combine(_scratch, "data");

    private string BackupDirectory => Path.Combine(_scratch, "backup");

    public static async Task<TestServer> StartAsync(ServerKind kind)
    {
#if NET11_0_OR_GREATER
        TestServer server = kind == ServerKind.Tenet ? new TenetServer() : new EtcdServer();
#else
        TestServer server = new EtcdServer(kind == ServerKind.Tenet ? Path.Combine(SourceTree.Root, "artifacts", "bin", "tenet", "release", "tenet") : "etcd");
#endif
        try
        {
            await server.StartAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    public TenetClient Client(Action<TenetClientOptions>? configure = null)
    {
        TenetClientOptions options = new() { Endpoints = [Endpoint] };
        configure?.Invoke(options);
        return new TenetClient(options);
    }

    /// <summary>Creates a client on a virtual clock.</summary>
    public TenetClient Client(VirtualClock clock, Action<TenetClientOptions>? configure = null) => Client(options =>
    {
        options.On(clock);
        configure?.Invoke(options);
    });

    /// <summary>Creates a client for a user of <see cref="EnableUsersAsync"/>.</summary>
    public TenetClient ClientOf(string user) => Client(options => options.User = options.Password = user);

    /// <summary>Enables authentication with the users root and app, whose passwords are their names. App may use one prefix.</summary>
    public async Task EnableUsersAsync(string prefix)
    {
        await using TenetClient client = Client();
        foreach (string name in (string[])["root", "app"])
        {
            await client.Auth.AddRoleAsync(name);
            await client.Auth.AddUserAsync(name, name);
            await client.Auth.GrantRoleAsync(name, name);
        }

        await client.Auth.GrantPermissionAsync("app", Protocol.Authpb.Permission.Types.Type.Readwrite, KeyRange.Prefix(prefix));
        await client.Auth.EnableAsync();
    }

    /// <summary>Copies the data directory during a restart.</summary>
    public async Task BackUpAsync()
    {
        await StopAsync();
        foreach (string file in Directory.GetFiles(DataDirectory, "*", SearchOption.AllDirectories).Where(static file => !file.EndsWith(".tmp", StringComparison.Ordinal)))
        {
            string copy = Path.Combine(BackupDirectory, Path.GetRelativePath(DataDirectory, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        await StartAsync();
    }

    /// <summary>Goes back to that copy: the cluster ID stays, and the revision falls.</summary>
    public async Task RestoreAsync()
    {
        await StopAsync();
        Directory.Delete(DataDirectory, recursive: true);
        Directory.Move(BackupDirectory, DataDirectory);
        await StartAsync();
    }

    public abstract Task StartAsync();

    public abstract Task StopAsync();

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_scratch, recursive: true);
    }
}
