using System.Collections.Concurrent;
using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Rpc;

namespace Tenet.Ctl.Tests.Usage;

/// <summary>Serves <c>tenetpb.Usage</c> on loopback. Each sample is two seconds after the one before.</summary>
internal sealed class FakeMember : IAsyncDisposable
{
    private static readonly ClientMethod<TopRequest, TopResponse> TopMethod = ClientMethod.Of<TopRequest, TopResponse>(Routes.Top.Path);
    private static readonly ClientMethod<DisconnectRequest, DisconnectResponse> DisconnectMethod = ClientMethod.Of<DisconnectRequest, DisconnectResponse>(Routes.Disconnect.Path);

    public const string HostileText = @"user:\x1b[2J\u009b\u202e\xff\n\""\\ \x20é\x20";

    private GrpcServer? _server;
    private int _samples;
    private int _logins;

    public static ByteString Hostile { get; } = ByteString.CopyFrom([.. "user:\e[2J\u009b\u202e"u8, 0xFF, .. "\n\"\\  é "u8]);

    public string Url { get; private set; } = "http://127.0.0.1:0";

    public EtcdError? Refusal { get; set; }

    /// <summary>True if a token is good for one sample only.</summary>
    public bool TokensExpire { get; set; }

    public IReadOnlyList<string> ClusterUrls { get; set; } = [];

    public ConcurrentQueue<ByteString> Disconnected { get; } = new();

    public static async Task<FakeMember> StartAsync(bool knowsUsage = true)
    {
        FakeMember member = new();
        await member.ListenAsync(knowsUsage);
        return member;
    }

    public static TopResponse Sample(long number) => new()
    {
        Header = new() { MemberId = 0xabc },
        UptimeNanos = (100 + (2 * number)) * 1_000_000_000,
        MemoryBudgetBytes = 400_000_000,
        MemoryHeldBytes = 120_000_000,
        WaitingForMemory = 3,
        WaitingForThreads = 1,
        Callers =
        {
            new UsageRow { Name = Hostile, MemoryBytes = 120_000_000, Connections = 1, Watchers = 7, WatchLag = 5000 },
            Busy("user:alice", number),
        },
        Methods = { Busy("/etcdserverpb.KV/Range", number) },
        Prefixes = { Busy("/registry/pods/", number) },
        Recent =
        {
            new RecentCall
            {
                EndedUnixNanos = 1_700_000_000_000_000_000,
                DurationNanos = 1_500_000_000,
                Caller = ByteString.CopyFromUtf8("user:alice"),
                Address = "10.0.0.7:4000",
                Method = "/\e]0;x\a",
                Key = ByteString.CopyFrom(0xC0, 0x9B),
                Code = (int)StatusCode.Unavailable,
                Message = "a\r\n\u202eb",
            },
        },
    };

    /// <summary>Starts with no samples taken, on the same port as before.</summary>
    public async Task ListenAsync(bool knowsUsage = true)
    {
        _samples = 0;
        Method[] usage = knowsUsage ? [Serve(TopMethod, Top), Serve(DisconnectMethod, Disconnect)] : [];
        Method members = Serve(ClusterMethods.MemberList, (_, _) => new MemberListResponse { Members = { new Member { ClientURLs = { ClusterUrls } } } });
        _server = await GrpcServer.StartAsync(new() { Listeners = [new(Url)], Methods = [.. usage, members, Serve(AuthMethods.Authenticate, Login)], Metrics = new MetricRegistry() });
        Url = _server.Urls[0];
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _server, null) is { } server)
            await server.DisposeAsync();
    }

    private static UsageRow Busy(string name, long number) => new()
    {
        Name = ByteString.CopyFromUtf8(name),
        Calls = 1000 + (200 * number),
        FailedCalls = 4 * number,
        ShedCalls = number,
        ReceivedBytes = 4000 * number,
        SentBytes = 6_000_000 * number,
        CpuNanos = 500_000_000 * number,
        Connections = 2,
    };

    private static UnaryMethod<TRequest, TResponse> Serve<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, Func<TRequest, CallContext, TResponse> answer)
        where TRequest : class
        where TResponse : class
        => new(method.Path, method.RequestCodec, method.ResponseCodec, (request, context) => new(answer(request, context)));

    private AuthenticateResponse Login(AuthenticateRequest request, CallContext context) =>
        request.Password == "secret" ? new() { Token = $"token{++_logins}" } : throw EtcdErrors.AuthFailed.ToException();

    private TopResponse Top(TopRequest request, CallContext context)
    {
        if (TokensExpire && context.RequestHeader("token") != $"token{_samples + 1}")
            throw EtcdErrors.InvalidAuthToken.ToException();
        return Refusal is null ? Sample(++_samples) : throw Refusal.ToException();
    }

    private DisconnectResponse Disconnect(DisconnectRequest request, CallContext context)
    {
        if (Refusal is not null)
            throw Refusal.ToException();
        Disconnected.Enqueue(request.Caller);
        return new() { Header = new() { MemberId = 0xabc }, Connections = 2 };
    }
}
