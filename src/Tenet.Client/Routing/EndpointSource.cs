using Microsoft.Extensions.Logging;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Discovery;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Routing;

/// <summary>
/// Keeps the endpoints of a client up to date, from its first call on: from the SRV records of a domain, and from the cluster's member list.
/// </summary>
internal sealed class EndpointSource : IAsyncDisposable
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);
    private static readonly CallOptions s_listing = new() { Timeout = TimeSpan.FromSeconds(5) };

    private readonly ClientInvoker _invoker;
    private readonly TenetClientOptions _options;
    private readonly ILogger _log;
    private readonly IReadOnlyList<string> _given;
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SemaphoreSlim _unreachable = new(0);
    private readonly CancellationTokenSource _stop = new();
    private readonly Lazy<Task> _running;
    private IReadOnlyList<string> _members = [];
    private bool _usesMembers;

    public EndpointSource(ClientInvoker invoker, TenetClientOptions options, ILogger log)
    {
        (_invoker, _options, _log, _given) = (invoker, options, log, [.. options.Endpoints]);
        if (_given.Count > 0)
            _ready.SetResult();
        _running = new Lazy<Task>(() => Task.Run(RunAsync));
    }

    /// <summary>Why there are no endpoints yet.</summary>
    public CallException? Problem { get; private set; }

    /// <summary>True if these options need a source.</summary>
    public static bool IsNeeded(TenetClientOptions options) => options.AutoSyncInterval > TimeSpan.Zero || !string.IsNullOrEmpty(options.DiscoverySrv);

    /// <summary>Completes as soon as there are endpoints. The first caller starts the search.</summary>
    public Task ReadyAsync()
    {
        _ = _running.Value;
        return _ready.Task;
    }

    /// <summary>Records that none of the endpoints can be reached.</summary>
    public void ReportUnreachable()
    {
        if (_unreachable.CurrentCount == 0)
            _unreachable.Release();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        if (_running.IsValueCreated)
            await _running.Value.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Waiting calls go on and find the client disposed.
        _ready.TrySetResult();
    }

    private async Task RunAsync()
    {
        TimeSpan interval = _options.AutoSyncInterval > TimeSpan.Zero ? _options.AutoSyncInterval : Timeout.InfiniteTimeSpan;
        Task reported = _unreachable.WaitAsync(_stop.Token);
        while (true)
        {
            bool isDue = false;
            if (_ready.Task.IsCompleted)
            {
                await reported.WaitAsync(interval, _invoker.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _stop.Token.ThrowIfCancellationRequested();
                isDue = !reported.IsCompleted;
                if (!isDue)
                    reported = _unreachable.WaitAsync(_stop.Token);
            }

            try
            {
                if (isDue)
                    await FollowMembersAsync().ConfigureAwait(false);
                else if (_invoker.Pool.IsUnreachable)
                    await UseOthersAsync().ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is CallException or IOException or FormatException)
            {
                Problem = new CallException(StatusCode.Unavailable, failure.Message, failure) { NeverSent = true };
                _log.LogWarning("the endpoints could not be renewed: {Reason}", failure.Message);
            }

            await Task.Delay(s_pause, _invoker.Time, _stop.Token).ConfigureAwait(false);
        }
    }

    private async Task FollowMembersAsync()
    {
        MemberListResponse response = await _invoker.UnaryAsync(ClusterMethods.MemberList, new MemberListRequest { Linearizable = true }, s_listing, _stop.Token).ConfigureAwait(false);
        // Members that have never started have no name yet, and learners refuse most calls. An address like http://localhost:2379 leads to a member only from its own
        // machine; elsewhere it may lead to another cluster.
        bool isLocal = _given.Any(IsThisMachine);
        string[] urls =
        [
            .. response.Members.Where(static member => member.Name.Length > 0 && !member.IsLearner).SelectMany(static member => member.ClientURLs)
                .Where(url => !_options.UsesTls || !url.StartsWith("http://", StringComparison.Ordinal)).Where(url => !_invoker.ExposesLogin(url))
                .Where(url => isLocal || !IsThisMachine(url)).Order(StringComparer.Ordinal),
        ];

        // An unchanged list is not applied again: its addresses may be unreachable from here, and the client may have switched to others.
        if (urls.Length == 0 || urls.SequenceEqual(_members))
            return;
        Use(urls);
        (_members, _usesMembers) = (urls, true);
    }

    private static bool IsThisMachine(string endpoint) => EndpointAddress.Parse(endpoint, hasTls: false).Root is { IsLoopback: true } or { Host: "0.0.0.0" or "[::]" };

    /// <summary>
    /// Alternates between the members' own addresses, which may be unreachable from here, and those from the options, whose members may be gone.
    /// </summary>
    private async Task UseOthersAsync()
    {
        bool useMembers = !_usesMembers && _members.Count > 0;
        Use(useMembers ? _members : _given.Count > 0 ? _given : await DiscoverAsync().ConfigureAwait(false));
        _usesMembers = useMembers;
        _ready.TrySetResult();
    }

    private void Use(IReadOnlyList<string> endpoints)
    {
        if (endpoints.Order(StringComparer.Ordinal).SequenceEqual(_invoker.Pool.Endpoints.Order(StringComparer.Ordinal)))
            return;
        _invoker.Pool.Replace(endpoints);
        _log.LogInformation("the endpoints are now {Endpoints}", string.Join(',', endpoints));
    }

    /// <exception cref="IOException">The domain has no usable records.</exception>
    private async Task<IReadOnlyList<string>> DiscoverAsync()
    {
        SrvRecords records = _options.SrvRecords ?? SrvRecords.OfSystem().On(_invoker.Time);
        ClusterServices services = await records.FindClusterAsync(_options.DiscoverySrv!, _options.DiscoverySrvName ?? "", _stop.Token).ConfigureAwait(false);
        IEnumerable<string> secure = services.Secure.Select(static service => $"https://{service.Host}:{service.Port}");
        IEnumerable<string> plain = services.Plain.Select(static service => $"http://{service.Host}:{service.Port}");
        string[] found = [.. _options.UsesTls ? secure : secure.Concat(plain)];
        return found.Length > 0 ? found : throw new IOException($"{_options.DiscoverySrv} has only endpoints without TLS, and the client's options ask for TLS");
    }
}
