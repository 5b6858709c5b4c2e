using System.Globalization;
using System.Net;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Server;
using Tenet.Transport.InProcess;

namespace Tenet.Hosting.Testing;

/// <summary>A member of a test cluster. Disk and address stay; the member on them can be killed and restarted.</summary>
internal sealed class TestMember
{
    private readonly InProcessNetwork _network;
    private readonly ILog _log;
    private SimFileSystem _disk = new();
    private DiskSwitch? _switch;
    private MutableLog? _mutableLog;
    private InProcessHost? _host;

    public TestMember(int index, InProcessNetwork network, ILog log)
    {
        _network = network;
        _log = log;
        Name = "n" + (index + 1).ToString(CultureInfo.InvariantCulture);
        // Addresses of RFC 5737, which are not used on real networks.
        Address = new IPAddress([192, 0, 2, (byte)(index + 1)]);
    }

    public string Name { get; }

    public IPAddress Address { get; }

    /// <summary>The running member; null if it was killed or never started.</summary>
    public TenetMember? Running { get; private set; }

    /// <summary>True if the member runs and its disk works.</summary>
    public bool IsWell => Running is { Failure.IsCompleted: false } && _switch is { IsFailing: false };

    /// <summary>Completes when the resources of killed members are released.</summary>
    public Task Disposal { get; private set; } = Task.CompletedTask;

    public InitialMember Founder => new(Name, [TenetOptions.PeerUrl(Address)]);

    public async Task StartAsync(TenetTestClusterOptions options, IReadOnlyList<InitialMember> founders, CancellationToken cancellation)
    {
        TenetOptions told = TenetOptions.WithoutPorts(Name, "/data", Address).On(_disk);
        told = told with
        {
            Host = _host = _network.AddHost(Address),
            ListenPeerUrls = [EtcdUrl.Parse(TenetOptions.PeerUrl(Address))],
            Member = told.Member with
            {
                InitialCluster = founders,
                HeartbeatInterval = options.HeartbeatInterval,
                ElectionTimeout = options.ElectionTimeout,
            },
        };
        _disk.Faults = _switch = new DiskSwitch();
        _mutableLog = new MutableLog(_log);
        try
        {
            Running = await TenetMember.StartAsync(options.Configure?.Invoke(told) ?? told, _mutableLog, cancellation).ConfigureAwait(false);
        }
        catch
        {
            _host.Unplug();
            throw;
        }
    }

    public void FailStorage() => _switch?.Fail("input/output error");

    /// <summary>Kills the member as a power failure does: it sends nothing more, and data that was not synced may be lost.</summary>
    public void Kill(SeededRandom random)
    {
        if (Running is not { } member)
            return;
        Running = null;
        // The order matters: data that becomes durable after the member was disconnected was never acknowledged.
        _mutableLog!.Mute();
        _host!.Unplug();
        _switch!.Fail("the power is off");
        _disk = _disk.Crash(random);
        // It has neither network nor disk any more, so it can be disposed in the background.
        Disposal = Task.WhenAll(Disposal, Task.Run(member.DisposeKilledAsync));
    }
}
