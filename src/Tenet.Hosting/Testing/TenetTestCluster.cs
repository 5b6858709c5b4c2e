using System.Net;
using Tenet.Client;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Server;
using Tenet.Transport.InProcess;

namespace Tenet.Hosting.Testing;

/// <summary>
/// A complete in-process cluster for tests. Its members are production members with the real protocols, but with disks in memory and a
/// network without sockets. They are numbered from 0. Clusters are independent of each other, so tests can run in parallel.
/// </summary>
/// <remarks>Methods that cause faults are not thread-safe. Clients may be used at the same time.</remarks>
public sealed class TenetTestCluster : IAsyncDisposable
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(5);

    private readonly TenetTestClusterOptions _options;
    private readonly InProcessNetwork _network = new();
    private readonly TestMember[] _members;
    private readonly InitialMember[] _founders;
    private readonly SeededRandom _random;

    private TenetTestCluster(TenetTestClusterOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Members, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Members, byte.MaxValue - 1);
        _options = options;
        _random = new SeededRandom(options.Seed);
        _members = new TestMember[options.Members];
        for (int i = 0; i < _members.Length; i++)
            _members[i] = new TestMember(i, _network, Log(i));
        _founders = [.. _members.Select(static member => member.Founder)];
    }

    /// <summary>The number of members that the cluster was created with.</summary>
    public int Count => _members.Length;

    /// <summary>The endpoints of the members, for clients that connect as <see cref="CreateClient"/> does.</summary>
    public IReadOnlyList<string> Endpoints => [.. _members.Select(static member => TenetOptions.ClientUrl(member.Address))];

    /// <summary>The index of the leader that a majority follows; null if there is none.</summary>
    public int? Leader
    {
        get
        {
            MemberStatus?[] known = [.. _members.Select(static member => member.Running?.Member.Status)];
            for (int i = 0; i < known.Length; i++)
            {
                if (known[i] is { IsLeader: true } leader && known.Count(other => other?.Leader == leader.MemberId && other.Term == leader.Term) > Count / 2)
                    return i;
            }

            return null;
        }
    }

    /// <summary>Gets a running member.</summary>
    /// <exception cref="InvalidOperationException">The member was killed.</exception>
    public TenetMember this[int index] => _members[index].Running ?? throw new InvalidOperationException($"member {index} does not run");

    /// <summary>Starts a cluster with the given number of members.</summary>
    public static Task<TenetTestCluster> StartAsync(int members = 3, CancellationToken cancellation = default) =>
        StartAsync(new TenetTestClusterOptions { Members = members }, cancellation);

    /// <summary>Starts a cluster. Completes when all members serve requests.</summary>
    public static async Task<TenetTestCluster> StartAsync(TenetTestClusterOptions options, CancellationToken cancellation = default)
    {
        TenetTestCluster cluster = new(options);
        try
        {
            await Task.WhenAll(cluster._members.Select(member => member.StartAsync(options, cluster._founders, cancellation))).ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Creates an in-process client of the whole cluster. The caller disposes it.</summary>
    /// <param name="configure">Changes the client's options.</param>
    public TenetClient CreateClient(Action<TenetClientOptions>? configure = null) =>
        InProcessClient.Create([.. Endpoints], (endpoint, _) => new(Connect(endpoint)), configure);

    /// <summary>True if the member is running: it was started and not killed since.</summary>
    public bool IsRunning(int index) => _members[index].Running is not null;

    /// <summary>Waits for a leader that a majority follows.</summary>
    /// <returns>The index of the leader.</returns>
    public async Task<int> WaitForLeaderAsync(CancellationToken cancellation = default)
    {
        while (true)
        {
            if (Leader is { } leader)
                return leader;
            await Task.Delay(LookInterval, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Kills a member at once, as a power failure does: connections are reset, data that was not synced may be lost, and no other member is
    /// told. Does nothing if it is not running.
    /// </summary>
    public void Kill(int index) => _members[index].Kill(_random);

    /// <summary>
    /// Starts a member with the data on its disk; a running one is killed first. Completes when it serves requests, which needs a majority.
    /// </summary>
    public async Task RestartAsync(int index, CancellationToken cancellation = default)
    {
        Kill(index);
        await _members[index].StartAsync(_options, _founders, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Separates these members from all others. They reach each other, and clients reach all members. Replaces an earlier partition.
    /// </summary>
    public void Partition(params IReadOnlyCollection<int> members) =>
        _network.Partition([Addresses(members.Contains), Addresses(index => !members.Contains(index))]);

    /// <summary>Ends the partition.</summary>
    public void Heal() => _network.Heal();

    /// <summary>
    /// Makes the member's disk refuse all changes. At the next one the member stops (<see cref="TenetMember.Failure"/>) and disconnects, as
    /// if its process had ended. <see cref="RestartAsync"/> starts it with a working disk.
    /// </summary>
    public void FailStorage(int index) => _members[index].FailStorage();

    /// <summary>Ends all faults: all members reach each other, and those that were killed or have a failing disk start again.</summary>
    public async Task RepairAsync(CancellationToken cancellation = default)
    {
        Heal();
        await Task.WhenAll(Enumerable.Range(0, Count).Where(index => !_members[index].IsWell).Select(index => RestartAsync(index, cancellation))).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // Killed members do not try to transfer their leadership.
        for (int i = 0; i < _members.Length; i++)
            Kill(i);
        await Task.WhenAll(_members.Select(static member => member.Disposal)).ConfigureAwait(false);
    }

    private Stream Connect(string endpoint) =>
        _members.FirstOrDefault(member => TenetOptions.ClientUrl(member.Address) == endpoint)?.Running?.Connect() ?? throw new IOException("connection refused");

    private IPAddress[] Addresses(Func<int, bool> which) => [.. Enumerable.Range(0, Count).Where(which).Select(index => _members[index].Address)];

    private ILog Log(int index) => _options.Loggers is { } loggers ? new LoggerLog(loggers, $"Tenet.n{index + 1}") : NoLog.Instance;
}
