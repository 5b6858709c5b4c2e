using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server;
using Tenet.Server.Features.Audit;

namespace Tenet.Hosting.Tests.Access;

/// <summary>A member with real ports and an audit log in memory. With users, <c>app</c> may read and write <c>app/*</c> and <c>shared/*</c>.</summary>
internal sealed class GuardedMember : IAsyncDisposable
{
    public const string JwtKey = "a key for tests";

    private readonly TemporaryDirectory _scratch = new();
    private readonly StringBuilder _audit = new();
    private TenetOptions _options = null!;

    public TenetMember Running { get; private set; } = null!;

    public GrpcClient Grpc { get; private set; } = null!;

    public RecordingLog Log { get; } = new();

    /// <summary>Root's token; null while authentication is off.</summary>
    public string? Root { get; set; }

    /// <summary>Runs before each write of the audit log. It may throw or block, as a disk does.</summary>
    public Action Disk { get; set; } = static () => { };

    public string AuditText
    {
        get
        {
            lock (_audit)
                return _audit.ToString();
        }
    }

    public JsonElement[] Lines => [.. AuditText.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonElement.Parse(line))];

    /// <summary>The lines without those that announce a call.</summary>
    public JsonElement[] Outcomes => [.. Lines.Where(static line => !(line.TryGetProperty("outcome", out JsonElement outcome) && outcome.ValueEquals("pending")))];

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    public static (string, string)[] As(string? token) => token is null ? [] : [("token", token)];

    /// <param name="jwt">The lifetime of signed tokens; null for simple tokens.</param>
    /// <param name="configure">Changes the options.</param>
    public static async Task<GuardedMember> StartAsync(string? jwt = null, Func<TenetOptions, TenetOptions>? configure = null)
    {
        GuardedMember member = new();
        await File.WriteAllTextAsync(member._scratch["jwt"], JwtKey);
        TenetOptions options = TenetOptions.InProcess(member._scratch["data"]);
        options = options with
        {
            Member = options.Member with
            {
                BcryptCost = 4,
                UnsafeNoFsync = true,
                AuthToken = jwt is null ? "simple" : $"jwt,sign-method=HS256,priv-key={member._scratch["jwt"]},ttl={jwt}",
            },
            ListenClientUrls = [EtcdUrl.Parse("http://127.0.0.1:0")],
            Audit = new AuditOptions(member.Append),
        };
        member._options = configure?.Invoke(options) ?? options;
        await member.OpenAsync();
        return member;
    }

    /// <param name="meanwhile">Gets the data directory while the member is stopped.</param>
    public async Task RestartAsync(Action<string>? meanwhile = null)
    {
        await Running.StopAsync();
        meanwhile?.Invoke(_options.DataDirectory);
        Grpc.Dispose();
        await OpenAsync();
    }

    public async Task AddUsersAsync()
    {
        await AdminAsync(Routes.UserAdd, new AuthUserAddRequest { Name = "root", Password = "root-secret" });
        await AdminAsync(Routes.UserGrantRole, new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        await AdminAsync(Routes.RoleAdd, new AuthRoleAddRequest { Name = "app" });
        foreach (string prefix in (string[])["app", "shared"])
        {
            Permission permission = new() { PermType = Permission.Types.Type.Readwrite, Key = Bytes(prefix + "/"), RangeEnd = Bytes(prefix + "0") };
            await AdminAsync(Routes.RoleGrantPermission, new AuthRoleGrantPermissionRequest { Name = "app", Perm = permission });
        }

        await AddUserAsync("app", "app");
    }

    public async Task AddUserAsync(string name, string role)
    {
        await AdminAsync(Routes.UserAdd, new AuthUserAddRequest { Name = name, Password = name + "-secret" });
        await AdminAsync(Routes.UserGrantRole, new AuthUserGrantRoleRequest { User = name, Role = role });
    }

    public async Task EnableAsync()
    {
        await AdminAsync(Routes.AuthEnable, new AuthEnableRequest());
        Root = await LogInAsync("root");
    }

    public async Task<string> LogInAsync(string user)
    {
        GrpcResult result = await CallAsync(Routes.Authenticate, new AuthenticateRequest { Name = user, Password = user + "-secret" }, token: null);
        result.IsOk();
        return result.Messages<AuthenticateResponse>()[0].Token;
    }

    public Task<GrpcResult> CallAsync(Route route, IMessage request, string? token) => Grpc.CallAsync(route.Path, GrpcClient.Frame(request), As(token));

    public async Task<GrpcResult> AdminAsync(Route route, IMessage request)
    {
        GrpcResult result = await CallAsync(route, request, Root);
        result.IsOk();
        return result;
    }

    /// <summary>Writes as root, with a new login, because a signed token opens no key after a change of users.</summary>
    public async Task<long> PutAsync(string key, string value = "v")
    {
        Root = Root is null ? null : await LogInAsync("root");
        return (await AdminAsync(Routes.Put, new PutRequest { Key = Bytes(key), Value = Bytes(value) })).Messages<PutResponse>()[0].Header.Revision;
    }

    /// <summary>Opens a stream with one watcher for each key. Their IDs count from 0.</summary>
    public async Task<GrpcStream> WatchAsync(string? token, params string[] keys)
    {
        GrpcStream stream = await Grpc.OpenAsync(Routes.Watch.Path, As(token));
        foreach (string key in keys)
        {
            await stream.SendAsync(new WatchRequest { CreateRequest = new() { Key = Bytes(key) } });
            Assert.True(await stream.ReadAsync<WatchResponse>() is { Created: true, Canceled: false });
        }

        return stream;
    }

    /// <summary>Waits for a line that has all these texts, and that does not just announce a call.</summary>
    public async Task<JsonElement> LineAsync(params string[] texts)
    {
        bool Matches(JsonElement line) => texts.All(text => line.GetRawText().Contains(text, StringComparison.Ordinal));
        await Eventually.TrueAsync($"a line with {string.Join(" and ", texts)}", () => Outcomes.Any(Matches));
        return Outcomes.First(Matches);
    }

    public async ValueTask DisposeAsync()
    {
        Grpc.Dispose();
        await Running.StopAsync();
        _scratch.Dispose();
    }

    private async Task OpenAsync()
    {
        Running = await TenetMember.StartAsync(_options, Log);
        Grpc = new GrpcClient(new Uri(Running.Urls[0]));
    }

    private void Append(ReadOnlySpan<byte> lines)
    {
        Disk();
        lock (_audit)
            _audit.Append(new UTF8Encoding(false, throwOnInvalidBytes: true).GetString(lines));
    }
}
