using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Foundation.Text;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.BadDays;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Installations;

/// <summary>The clients of an installation, and what they were promised: one cluster, which has all their writes and serves no stranger.</summary>
internal sealed class Ledger(World world, ControlPlane plane, SeededRandom random)
{
    private const int FirstPort = 100;

    private static readonly TimeSpan CallMax = TimeSpan.FromSeconds(3);
    private static readonly RangeRequest AllKeys = new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0), KeysOnly = true };

    private readonly ClientPort[] _ports = [.. world.Members.Select(machine => new ClientPort(world, random.Fork(), FirstPort + machine.Index, Credentials.RootCertificate))];
    private readonly List<ulong> _clusters = [];
    private List<int> _promised = [];
    private int _written;
    private int _forgiven;
    private bool _mayBegin = true;

    /// <summary>All clusters that have served, oldest first.</summary>
    public IReadOnlyList<ulong> Clusters => _clusters;

    /// <summary>The numbers of the writes that must not be lost.</summary>
    public int[] Promised => [.. _promised];

    /// <summary>The callers do not wait, so a member that hangs keeps nobody from the others.</summary>
    public void Begin() => world.Load.Start(async () =>
    {
        while (true)
        {
            await world.Delay(TimeSpan.FromSeconds(random.NextDouble()));
            SimMember machine = world.PickForClient(random);
            _ = world.Load.Start(() => random.Chance(0.7) ? WriteAsync(machine) : ReadAsync(machine));
        }
    });

    /// <summary>A person asks for one new cluster, which must have these writes.</summary>
    public void PermitCluster(int[] writes)
    {
        _mayBegin = true;
        KeepOnly(writes);
    }

    /// <summary>All other writes so far may be lost.</summary>
    public void KeepOnly(int[] writes) => (_promised, _forgiven) = ([.. writes], _written);

    /// <summary>Checks a member whose client port is open.</summary>
    public void Serves(SimMember machine)
    {
        if (plane.Users is not null && !machine.Member!.AuthenticationIsOn)
            world.Fail(new Violation(CheckerNames.Permissions, $"{machine.Name} serves with authentication off"));
        ulong cluster = machine.Member!.Engine.Local.ClusterId;
        if (_clusters is [.., var last] && last == cluster)
            return;
        if (!_mayBegin || _clusters.Contains(cluster))
            world.Fail(new Violation(CheckerNames.OneCluster, $"{machine.Name} serves the cluster {HexId.Text(cluster)}, for which nobody has asked"));
        _mayBegin = false;
        _clusters.Add(cluster);
    }

    public async Task<bool> WriteAsync(SimMember machine)
    {
        int number = ++_written;
        if (await CallAsync<PutResponse>(machine, new PutRequest { Key = KeyOf(number) }) is null)
            return false;
        if (number > _forgiven)
            _promised.Add(number);
        return true;
    }

    public async Task<bool> ReadAsync(SimMember machine)
    {
        int[] before = Promised;
        if (await CallAsync<RangeResponse>(machine, AllKeys) is not { } answer)
            return false;
        if (before.Intersect(_promised).Select(KeyOf).Except(answer.Kvs.Select(static pair => pair.Key)).FirstOrDefault() is { } lost)
            world.Fail(new Violation(CheckerNames.KeptPromises, $"{machine.Name} lacks the acknowledged key {lost.ToStringUtf8()}"));
        return true;
    }

    public Task<byte[]?> SnapshotAsync(SimMember machine) => DayLoad.SnapshotAsync(_ports[machine.Index], machine, CallMax);

    public async Task<T?> CallAsync<T>(SimMember machine, IMessage request)
        where T : class, IMessage, new() =>
        DayLoad.Listens(machine) ? (await _ports[machine.Index].CallAsync<T>(machine, request, CallMax)).Response : null;

    private static ByteString KeyOf(int number) => ByteString.CopyFromUtf8($"k{number}");
}
