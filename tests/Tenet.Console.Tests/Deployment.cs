using Microsoft.Playwright;
using Tenet.Client;
using Tenet.Hosting;
using Tenet.Protocol.Authpb;

namespace Tenet.WebConsole.Tests;

/// <summary>
/// The console as companies run it: with users, below the sub-path of a reverse proxy with TLS, and with another cluster at the proxy's root.
/// The users are root, and alice, who may read and write <see cref="AlicesPrefix"/>. In the end, no call of the page must have gone to the other cluster.
/// </summary>
internal sealed class Deployment : IAsyncDisposable
{
    public const string Root = "root";
    public const string Alice = "alice";
    public const string Password = "secret";
    public const string AlicesPrefix = "/app/";

    private readonly TemporaryDirectory _directory = new();
    private readonly TestAuthority _authority;
    private TenetMember? _member;
    private TenetMember? _other;
    private RealEtcd? _etcd;
    private ServedConsole? _command;
    private SubPathProxy? _proxy;

    private Deployment() => _authority = new TestAuthority(Directory.CreateDirectory(_directory["certificates"]).FullName);

    /// <summary>The address of the console, without its last slash.</summary>
    public string Url => _proxy!.Url;

    /// <summary>A client of the cluster, signed in as root.</summary>
    public TenetClient Client { get; private set; } = null!;

    /// <summary>A client of the cluster at the proxy's root.</summary>
    public TenetClient OtherClient { get; private set; } = null!;

    /// <summary>The member, unless the cluster is etcd.</summary>
    public TenetMember Member => _member ?? throw new InvalidOperationException("The cluster is etcd.");

    /// <summary>Starts a member in memory that has TLS and serves the console itself.</summary>
    /// <param name="change">Changes the member's options.</param>
    public static Task<Deployment> StartAsync(Func<TenetOptions, TenetOptions>? change = null) => StartAsync(one => one.StartMemberAsync(change ?? (options => options)));

    /// <summary>Starts real etcd, and <c>tenetctl console --write</c> for it.</summary>
    public static Task<Deployment> StartEtcdAsync() => StartAsync(one => one.StartEtcdAndCommandAsync());

    /// <summary>Starts the native program, with TLS and a memory limit.</summary>
    public static Task<Deployment> StartNativeAsync() => StartAsync(one => one.StartProgramAsync());

    /// <summary>Creates a client that is signed in as a user.</summary>
    public TenetClient CreateClient(string user) => Connect(options =>
    {
        options.User = user;
        options.Password = Password;
    });

    /// <summary>Opens the console and signs in.</summary>
    /// <param name="browser">The browser.</param>
    /// <param name="place">The part of the address after #.</param>
    /// <param name="user">Who signs in.</param>
    public async Task<Window> OpenAsync(Browser browser, string place = "keys", string user = Root)
    {
        Window window = await browser.OpenAsync(Url, place);
        await window.SignInAsync(user, Password);
        await Assertions.Expect(window.Page.GetByRole(AriaRole.Dialog)).ToHaveCountAsync(0);
        return window;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable part in new IAsyncDisposable?[] { _command, _proxy, Client, OtherClient, _member, _other }.OfType<IAsyncDisposable>())
            await part.DisposeAsync();
        _etcd?.Dispose();
        _authority.Dispose();
        _directory.Dispose();
        Assert.Empty(_proxy?.StrayCalls ?? []);
    }

    /// <param name="start">Starts the cluster, and returns the URL of its console.</param>
    private static async Task<Deployment> StartAsync(Func<Deployment, Task<string>> start)
    {
        Deployment deployment = new();
        try
        {
            deployment._other = await TenetMember.StartAsync(OtherOptions());
            deployment.OtherClient = deployment._other.CreateClient();
            deployment._proxy = new SubPathProxy(deployment._authority, await start(deployment), deployment._other.Urls[0]);
            await deployment._proxy.StartAsync();
            await deployment.AddUsersAsync();
            return deployment;
        }
        catch
        {
            await deployment.DisposeAsync();
            throw;
        }
    }

    private static TenetOptions OtherOptions() => TenetOptions.InMemory("production") with { Console = ConsoleMode.Write, ListenClientUrls = [Server.EtcdUrl.Parse("http://127.0.0.1:0")] };

    private async Task<string> StartMemberAsync(Func<TenetOptions, TenetOptions> change)
    {
        TestPair pair = _authority.Issue("member", "", "127.0.0.1");
        TenetOptions options = TenetOptions.InMemory("n1");
        _member = await TenetMember.StartAsync(change(options with
        {
            Member = options.Member with { BcryptCost = 4, InitialClusterToken = "staging" },
            Console = ConsoleMode.Write,
            ListenClientUrls = [Server.EtcdUrl.Parse("https://127.0.0.1:0")],
            ClientTls = new() { CertFile = pair.CertFile, KeyFile = pair.KeyFile },
        }));
        return _member.Urls[0];
    }

    /// <summary>The console is reached over TLS. The plain port is for the test's own client.</summary>
    private async Task<string> StartProgramAsync()
    {
        TestPair pair = _authority.Issue("member", "", "127.0.0.1");
        int plainPort = Ports.Next();
        string url = $"https://127.0.0.1:{Ports.Next()}";
        string[] flags = [$"--listen-client-urls=http://127.0.0.1:{plainPort},{url}", $"--cert-file={pair.CertFile}", $"--key-file={pair.KeyFile}", "--console=write", $"--memory-limit={512 << 20}"];
        _etcd = await Task.Run(() => new RealEtcd(BrowserAndNativeFactAttribute.Program!, _directory["member"], plainPort, flags));
        return url;
    }

    private async Task<string> StartEtcdAndCommandAsync()
    {
        _etcd = await Task.Run(() => new RealEtcd(_directory["etcd"], "--bcrypt-cost", "4"));
        _command = new ServedConsole(["--write", "--endpoints", _etcd.ClientUrl]);
        return _command.Url;
    }

    private async Task AddUsersAsync()
    {
        await using (TenetClient nobody = Connect(_ => { }))
        {
            foreach ((string user, string role) in new[] { (Root, "root"), (Alice, "app") })
            {
                await nobody.Auth.AddUserAsync(user, Password);
                await nobody.Auth.AddRoleAsync(role);
                await nobody.Auth.GrantRoleAsync(user, role);
            }

            await nobody.Auth.GrantPermissionAsync("app", Permission.Types.Type.Readwrite, KeyRange.Prefix(AlicesPrefix));
            await nobody.Auth.EnableAsync();
        }

        Client = CreateClient(Root);
    }

    private TenetClient Connect(Action<TenetClientOptions> configure)
    {
        if (_member is not null)
            return _member.CreateClient(configure);
        TenetClientOptions options = new() { Endpoints = { _etcd!.ClientUrl } };
        configure(options);
        return new TenetClient(options);
    }
}
