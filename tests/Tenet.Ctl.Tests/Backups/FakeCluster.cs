using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Rpc;
using Tenet.Transport.Tls;

namespace Tenet.Ctl.Tests.Backups;

/// <summary>Members m1, m2 and so on that serve <c>tenetpb.Backup</c> on loopback. All have an archive, and none writes it.</summary>
internal sealed class FakeCluster : IAsyncDisposable
{
    private static readonly ClientMethod<BackupStatusRequest, BackupStatusResponse> BackupStatusMethod = ClientMethod.Of<BackupStatusRequest, BackupStatusResponse>(Routes.BackupStatus.Path);
    private static readonly ClientMethod<BackupCopyRequest, BackupCopyResponse> BackupCopyMethod = ClientMethod.Of<BackupCopyRequest, BackupCopyResponse>(Routes.BackupCopy.Path);

    public const string Place = "s3://bucket/tenet";

    /// <summary>2023-11-14T22:13:20Z.</summary>
    private const long Now = 1_700_000_000_000_000_000;

    private readonly List<Node> _members = [];

    /// <summary>True if only root, with the password "secret", gets the status.</summary>
    public bool NeedsLogin { get; set; }

    public Node this[int number] => _members[number - 1];

    /// <param name="count">The number of members.</param>
    /// <param name="etcds">The numbers of those that do not know the service.</param>
    public static async Task<FakeCluster> StartAsync(int count, params int[] etcds)
    {
        FakeCluster cluster = new();
        for (int number = 1; number <= count; number++)
        {
            cluster._members.Add(new(cluster, (ulong)number));
            await cluster[number].ListenAsync(knowsBackup: !etcds.Contains(number));
        }

        return cluster;
    }

    public static BackupPoint Point(long revision, long secondsAgo) => new() { Revision = revision, UnixNanos = Now - (secondsAgo * 1_000_000_000) };

    public async ValueTask DisposeAsync()
    {
        foreach (Node member in _members)
            await member.StopAsync();
    }

    private static UnaryMethod<TRequest, TResponse> Serve<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, Func<TRequest, CallContext, ValueTask<TResponse>> answer)
        where TRequest : class
        where TResponse : class
        => new(method.Path, method.RequestCodec, method.ResponseCodec, (request, context) => answer(request, context));

    internal sealed class Node(FakeCluster cluster, ulong id)
    {
        private readonly TaskCompletionSource _asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private GrpcServer? _server;

        public string Url { get; private set; } = "";

        /// <summary>Its row in the member list.</summary>
        public Member Listed { get; } = new() { ID = id, Name = $"m{id}" };

        public BackupStatusResponse Status { get; } = new() { Header = new() { ClusterId = 7, MemberId = id, Revision = 1250 }, Place = Place, NowUnixNanos = Now, IsChecked = true };

        /// <summary>Whom it takes for the leader, and in which term.</summary>
        public StatusResponse Raft { get; set; } = new();

        /// <summary>True if it takes calls and never answers them.</summary>
        public bool Hangs { get; set; }

        public Func<CallContext, Task> BeforeCopy { get; set; } = static _ => Task.CompletedTask;

        public Func<Task> BeforeStatus { get; set; } = static () => Task.CompletedTask;

        /// <summary>Completes when it is asked for the status.</summary>
        public Task Asked => _asked.Task;

        /// <summary>True once it has got a password, or a status request with a token.</summary>
        public bool HasSeenLogin { get; private set; }

        public int CopyCalls { get; private set; }

        public void Write() => Status.MergeFrom(new BackupStatusResponse
        {
            IsWriter = true,
            Oldest = Point(10, (6 * 86400) + 7200),
            Archived = Point(1234, 3),
            Copy = Point(1000, 7500),
        });

        public async Task ListenAsync(bool knowsBackup, TlsServer? tls = null)
        {
            Method[] backup = knowsBackup ? [Serve(BackupStatusMethod, StatusAsync), Serve(BackupCopyMethod, CopyAsync)] : [];
            Method[] etcd = [Serve(ClusterMethods.MemberList, ListAsync), Serve(AuthMethods.Authenticate, LoginAsync), Serve(MaintenanceMethods.Status, RaftAsync)];
            RpcListener listener = new(tls is null ? "http://127.0.0.1:0" : "https://127.0.0.1:0") { Tls = tls };
            await StopAsync();
            _server = await GrpcServer.StartAsync(new() { Listeners = [listener], Methods = [.. backup, .. etcd], Metrics = new MetricRegistry() });
            Url = _server.Urls[0];
            Listed.ClientURLs.Clear();
            Listed.ClientURLs.Add(Url);
        }

        /// <param name="grace">The time in which the calls that have arrived can be answered.</param>
        public async Task StopAsync(TimeSpan grace = default)
        {
            if (Interlocked.Exchange(ref _server, null) is { } server)
                await server.StopAsync(grace);
        }

        private ValueTask<StatusResponse> RaftAsync(StatusRequest request, CallContext context)
        {
            HasSeenLogin |= context.RequestHeader("token") is not null;
            return new(new StatusResponse(Raft) { Header = Status.Header });
        }

        private Task HangAsync(CallContext context) => Hangs ? Task.Delay(Timeout.Infinite, context.Cancellation) : Task.CompletedTask;

        private async ValueTask<AuthenticateResponse> LoginAsync(AuthenticateRequest request, CallContext context)
        {
            await HangAsync(context);
            HasSeenLogin = true;
            return request.Password == "secret" ? new() { Token = "token" } : throw EtcdErrors.AuthFailed.ToException();
        }

        private async ValueTask<MemberListResponse> ListAsync(MemberListRequest request, CallContext context)
        {
            await HangAsync(context);
            return new() { Header = new() { ClusterId = 7, MemberId = id }, Members = { cluster._members.Select(static member => member.Listed) } };
        }

        private async ValueTask<BackupStatusResponse> StatusAsync(BackupStatusRequest request, CallContext context)
        {
            _asked.TrySetResult();
            await BeforeStatus();
            await HangAsync(context);
            return !cluster.NeedsLogin || context.RequestHeader("token") == "token" ? Status.Clone() : throw EtcdErrors.UserNameIsEmpty.ToException();
        }

        private async ValueTask<BackupCopyResponse> CopyAsync(BackupCopyRequest request, CallContext context)
        {
            CopyCalls++;
            await BeforeCopy(context);
            return new() { Header = Status.Header, Copy = Point(1250, 0), Bytes = 616_000_000 };
        }
    }
}
