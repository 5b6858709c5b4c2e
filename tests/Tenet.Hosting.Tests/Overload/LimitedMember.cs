using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;

namespace Tenet.Hosting.Tests.Overload;

/// <summary>A member in this process, with a memory limit and a plain gRPC client.</summary>
internal sealed class LimitedMember : IAsyncDisposable
{
    private readonly string _directory;
    private readonly TenetMember _member;

    private LimitedMember(string directory, TenetMember member, RecordingLog log)
    {
        (_directory, _member, Log) = (directory, member, log);
        Uri = new Uri(member.Urls[0]);
        Grpc = new GrpcClient(Uri);
    }

    public Uri Uri { get; }

    public GrpcClient Grpc { get; }

    public RecordingLog Log { get; }

    /// <summary>The token that <see cref="CallAsync"/> sends.</summary>
    public string? Token { get; set; }

    public static async Task<LimitedMember> StartAsync(long memoryLimit)
    {
        string directory = Directory.CreateTempSubdirectory("tenet-overload-").FullName;
        RecordingLog log = new();
        TenetOptions options = new()
        {
            Member = new MemberOptions
            {
                Name = "one",
                DataDirectory = directory,
                InitialCluster = [new("one", ["http://localhost:2380"])],
                MemoryLimit = memoryLimit,
                UnsafeNoFsync = true,
                BcryptCost = 4,
            },
            ListenClientUrls = [EtcdUrl.Parse("http://127.0.0.1:0")],
            ListenPeerUrls = [EtcdUrl.Parse("http://127.0.0.1:0")],
        };
        return new LimitedMember(directory, await TenetMember.StartAsync(options, log), log);
    }

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    public Task<GrpcResult> TryAsync(string path, IMessage request, string? token) =>
        Grpc.CallAsync(path, GrpcClient.Frame(request), token is null ? [] : [("token", token)]);

    public async Task<T> CallAsync<T>(string path, IMessage request)
        where T : IMessage<T>, new()
    {
        GrpcResult result = await TryAsync(path, request, Token);
        result.IsOk();
        return Assert.Single(result.Messages<T>());
    }

    public Task<TopResponse> TopAsync() => CallAsync<TopResponse>("/tenetpb.Usage/Top", new TopRequest());

    public Task<PutResponse> PutAsync(string key, int bytes) =>
        CallAsync<PutResponse>("/etcdserverpb.KV/Put", new PutRequest { Key = Bytes(key), Value = ByteString.CopyFrom(new byte[bytes]) });

    /// <summary>Turns authentication on, with users who may do everything. Only root has the role of that name.</summary>
    /// <returns>Their tokens.</returns>
    public async Task<string[]> AddUsersAsync(params string[] names)
    {
        const string Auth = "/etcdserverpb.Auth/";
        Protocol.Authpb.Permission all = new() { PermType = Protocol.Authpb.Permission.Types.Type.Readwrite, Key = Bytes("\0"), RangeEnd = Bytes("\0") };
        await CallAsync<AuthRoleAddResponse>(Auth + "RoleAdd", new AuthRoleAddRequest { Name = "all" });
        await CallAsync<AuthRoleGrantPermissionResponse>(Auth + "RoleGrantPermission", new AuthRoleGrantPermissionRequest { Name = "all", Perm = all });
        foreach (string name in names.Append("root"))
        {
            await CallAsync<AuthUserAddResponse>(Auth + "UserAdd", new AuthUserAddRequest { Name = name, Password = "secret" });
            await CallAsync<AuthUserGrantRoleResponse>(Auth + "UserGrantRole", new AuthUserGrantRoleRequest { User = name, Role = name == "root" ? "root" : "all" });
        }

        await CallAsync<AuthEnableResponse>(Auth + "AuthEnable", new AuthEnableRequest());
        List<string> tokens = [];
        foreach (string name in names.Append("root"))
            tokens.Add((await CallAsync<AuthenticateResponse>(Auth + "Authenticate", new AuthenticateRequest { Name = name, Password = "secret" })).Token);
        Token = tokens[^1];
        return [.. tokens.SkipLast(1)];
    }

    public async ValueTask DisposeAsync()
    {
        Grpc.Dispose();
        await _member.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }
}
