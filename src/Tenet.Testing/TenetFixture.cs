using System.Globalization;
using Tenet.Hosting;
using Tenet.Hosting.Testing;

namespace Tenet.Testing;

/// <summary>
/// A cluster in the test process, for all tests of a class or a collection. It has one member; <see cref="TenetClusterFixture"/> has three.
/// It starts in the constructor, so every test framework can use it.
/// </summary>
public class TenetFixture : IAsyncDisposable, IDisposable
{
    private readonly MemberPort[] _ports;
    private readonly SemaphoreSlim _repair = new(1);
    private int _tests;

    /// <summary>Starts one member.</summary>
    public TenetFixture()
        : this(new TenetTestClusterOptions { Members = 1 })
    {
    }

    /// <summary>Starts a cluster with these options.</summary>
    protected TenetFixture(TenetTestClusterOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        _ports = [.. Enumerable.Range(0, options.Members).Select(static _ => new MemberPort())];
        // Runs on the thread pool, because a test framework may hold back continuations until this constructor returns.
        Cluster = Task.Run(() => TenetTestCluster.StartAsync(options with { Configure = member => Advertise(options.Configure?.Invoke(member) ?? member) }))
            .GetAwaiter().GetResult();
        for (int i = 0; i < _ports.Length; i++)
        {
            int index = i;
            _ports[i].LeadTo(() => Cluster[index].Connect());
        }
    }

    /// <summary>The cluster, to kill members, to separate them, or to let a disk fail.</summary>
    public TenetTestCluster Cluster { get; }

    /// <summary>The members' addresses on the loopback interface, for other processes and other clients.</summary>
    public IReadOnlyList<string> Endpoints => [.. _ports.Select(static port => port.Url)];

    /// <summary>Gives a test keys of its own. First ends all faults that an earlier test has left.</summary>
    public async Task<TestKeys> CreateKeysAsync(CancellationToken cancellation = default)
    {
        await _repair.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await Cluster.RepairAsync(cancellation).ConfigureAwait(false);
            return new TestKeys(string.Create(CultureInfo.InvariantCulture, $"test{++_tests}/"), Endpoints);
        }
        finally
        {
            _repair.Release();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        foreach (MemberPort port in _ports)
            port.Dispose();
        await Cluster.DisposeAsync().ConfigureAwait(false);
        _repair.Dispose();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        GC.SuppressFinalize(this);
        Task.Run(async () => await DisposeAsync()).GetAwaiter().GetResult();
    }

    /// <summary>Makes a member advertise its loopback port as its client URL.</summary>
    private TenetOptions Advertise(TenetOptions member)
    {
        int index = int.Parse(member.Member.Name.AsSpan(1), CultureInfo.InvariantCulture) - 1;
        return member with { Member = member.Member with { AdvertiseClientUrls = [_ports[index].Url] } };
    }
}
