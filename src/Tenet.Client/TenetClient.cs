using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Tenet.Client.Calls;
using Tenet.Client.Prefixes;
using Tenet.Client.Routing;

namespace Tenet.Client;

/// <summary>
/// A client of a Tenet or etcd cluster. It is thread-safe and keeps its connections: create one and share it in the whole program.
/// </summary>
public sealed class TenetClient : IAsyncDisposable, IDisposable
{
    private readonly ClientInvoker _invoker;
    private readonly ClusterHistory _history;
    private readonly KeepAliveLoop _renewals;
    private readonly TenetClientOptions _options;
    private readonly ILogger _log;
    private readonly bool _isView;
    private int _disposed;

    /// <summary>Creates a client. It connects when the first call is made.</summary>
    /// <param name="options">The endpoints of the cluster and the settings for connections.</param>
    /// <param name="log">
    /// Receives lines about lost leases and locks, failing and recovered endpoints, and reopened streams; null for no log.
    /// </param>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    public TenetClient(TenetClientOptions options, ILogger<TenetClient>? log = null)
        : this(new ClientInvoker(options, log), options, log ?? NullLogger<TenetClient>.Instance, null)
    {
    }

    /// <summary>
    /// Creates a client for these endpoints with default options, or from a connection string: <c>a:2379,b:2379</c>, or with any of the options
    /// <c>Endpoints=a:2379,b:2379;User=app;Password=…</c>, or <c>ConnectionFile=app/connection.json</c>.
    /// </summary>
    /// <exception cref="ArgumentException">An endpoint or an option is invalid.</exception>
    public TenetClient(params string[] endpoints)
        : this(ClientSettings.Parse(endpoints))
    {
    }

    private TenetClient(ClientInvoker invoker, TenetClientOptions options, ILogger log, KeepAliveLoop? renewals)
    {
        (_invoker, _options, _log, _isView) = (invoker, options, log, renewals is not null);
        _history = invoker.Pool.History ??= new ClusterHistory(invoker.Pool, invoker.Service, invoker.Time, log);
        _renewals = renewals ?? new KeepAliveLoop(invoker, _history, log);
        CallOptions limited = new() { Timeout = options.CallTimeout, RequiresLeader = true };
        Kv = new Kv(invoker, limited);
        WaitingKv = new Kv(invoker, CallOptions.Waiting);
        Watch = new Watch(invoker, _history, log);
        Leases = new Leases(invoker, limited, _history, _renewals);
        KeyQueue queue = new(this, options.CallTimeout, log);
        Locks = new Locks(queue);
        Elections = new Elections(queue, this, _history);
        Cluster = new Cluster(invoker, limited);
        Maintenance = new Maintenance(invoker, limited);
        Quotas = new Quotas(invoker, limited);
        Auth = new Auth(invoker, limited);
        History = new KeyHistory(invoker, limited);
    }

    /// <summary>
    /// Raised once when the client finds that its cluster was restored or replaced. Revisions and values that were read before may be wrong
    /// now. Watches end with <see cref="HistoryChangedException"/>, and leases and locks are lost. Handlers run on the thread pool.
    /// </summary>
    public event Action<HistoryChange>? HistoryChanged
    {
        add => _history.Changed += value;
        remove => _history.Changed -= value;
    }

    /// <summary>Makes calls with etcd's own protobuf messages, for everything that the typed properties do not offer.</summary>
    public ClientInvoker Invoker => _invoker;

    /// <summary>The client's clock, from <see cref="TenetClientOptions.TimeProvider"/>. Code that is built on the client uses it for its own timers.</summary>
    public TimeProvider TimeProvider => _invoker.Time;

    internal HealthStatus HealthFailureStatus => _options.HealthFailureStatus;

    /// <summary>Reads, writes and deletes keys.</summary>
    public Kv Kv { get; }

    /// <summary>Like <see cref="Kv"/>, but without a time limit for calls. For operations that wait, such as taking a lock.</summary>
    internal Kv WaitingKv { get; }

    /// <summary>Watches keys for changes.</summary>
    public Watch Watch { get; }

    /// <summary>Lists who changed which keys, and undoes changes.</summary>
    public KeyHistory History { get; }

    /// <summary>Grants leases and keeps them alive.</summary>
    public Leases Leases { get; }

    /// <summary>Takes distributed locks.</summary>
    public Locks Locks { get; }

    /// <summary>Takes part in leader elections.</summary>
    public Elections Elections { get; }

    /// <summary>Says whether the cluster is well, and lists and changes its members.</summary>
    public Cluster Cluster { get; }

    /// <summary>Maintenance of the cluster and its members: space, backups, snapshots, alarms, defragmentation.</summary>
    public Maintenance Maintenance { get; }

    /// <summary>Limits the bytes and the keys below a prefix.</summary>
    public Quotas Quotas { get; }

    /// <summary>Manages users, roles and permissions.</summary>
    public Auth Auth { get; }

    /// <summary>
    /// Returns a view of the cluster in which all keys have a prefix: with the prefix <c>app/</c>, the key <c>greeting</c> is <c>app/greeting</c>
    /// for other clients. That holds for everything that takes or returns a key: ranges, transactions, watches, locks, elections, permissions,
    /// quotas, usage.
    /// </summary>
    /// <remarks>
    /// The view uses the connections and renewals of this client. Disposing it does nothing. A condition or a key that was made for the view has
    /// another meaning in a client without it.
    /// </remarks>
    /// <param name="prefix">The beginning of all keys. It is added to the prefix that this client has already.</param>
    public TenetClient WithPrefix(string prefix)
    {
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        return new(_invoker.Below(new PrefixedMessages(_invoker.Keys.Prefix + prefix)), _options, _log, _renewals);
    }

    /// <summary>
    /// Closes all connections. Watches and waiting calls end with <see cref="ClientDisposedException"/>. Leases and locks are reported as lost,
    /// but not revoked: they expire when their time to live has passed.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (_isView || Interlocked.Exchange(ref _disposed, 1) != 0)
            return;

        // In this order, so that whoever notices a lost lease finds the client disposed.
        await _invoker.DisposeAsync().ConfigureAwait(false);
        _renewals.Dispose();
    }

    /// <summary>Does the same as <see cref="DisposeAsync"/>, for containers and programs that dispose synchronously.</summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
}
