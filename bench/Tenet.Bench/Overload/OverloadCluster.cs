using System.Diagnostics;
using System.Globalization;
using System.Net.NetworkInformation;
using Tenet.Bench.Cluster;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Overload;

/// <summary>One or three members that can be started again and again on the same directories, and so on the same ports.</summary>
internal sealed class OverloadCluster(ServerProgram program, string directory, int size, IReadOnlyList<string> flags) : IDisposable
{
    private const int FirstPort = 21_000;
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromMinutes(1);

    private readonly int[] _ports = FreePorts(2 * size);
    private readonly List<BenchServer> _members = [];

    public IReadOnlyList<BenchServer> Members => _members;

    /// <summary>Starts the members and waits until all have applied the same entries.</summary>
    /// <returns>Where the leader serves clients.</returns>
    public async Task<int> StartAsync(params string[] more)
    {
        string peers = string.Join(',', Enumerable.Range(0, size).Select(number => $"{Name(number)}={PeerUrl(number)}"));
        for (int number = 0; number < size; number++)
        {
            string[] own = ["--name", Name(number), "--listen-peer-urls", PeerUrl(number), "--initial-advertise-peer-urls", PeerUrl(number), "--initial-cluster", peers];
            _members.Add(BenchServer.Start(program, Path.Combine(directory, Name(number)), _ports[number], [.. own, .. flags, .. more]));
        }

        foreach (BenchServer member in _members)
            await member.WaitHealthyAsync();
        return await WaitInSyncAsync();
    }

    /// <summary>Waits until all members have applied the same entries.</summary>
    /// <returns>Where the leader serves clients.</returns>
    public async Task<int> WaitInSyncAsync()
    {
        long began = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(began) < LeaderTimeout)
        {
            StatusResponse?[] states = await Task.WhenAll(_members.Select(StatusAsync));
            int leader = Array.FindIndex(states, static state => state is not null && state.Leader == state.Header.MemberId);
            if (leader >= 0 && states.All(state => state?.RaftAppliedIndex == states[leader]!.RaftIndex))
                return _ports[leader];
            await Task.Delay(20);
        }

        throw new InvalidOperationException($"the members of {program.Name} do not agree");
    }

    /// <summary>The highest term that a member tells; null if none answers.</summary>
    public async Task<ulong?> TermAsync() => (await Task.WhenAll(_members.Select(StatusAsync))).Max(static state => state?.RaftTerm);

    /// <summary>Kills the members. They can be started again.</summary>
    public void Kill()
    {
        foreach (BenchServer member in _members)
            member.Dispose();
        _members.Clear();
    }

    public void Dispose()
    {
        Kill();
        if (Directory.Exists(directory))
            Directory.Delete(directory, recursive: true);
    }

    private static string Name(int number) => string.Create(CultureInfo.InvariantCulture, $"m{number}");

    /// <summary>Ports below those that the system gives to clients: the load's connections cannot take one while its member is down.</summary>
    private static int[] FreePorts(int count) =>
        [.. Enumerable.Range(FirstPort, 1_000).Except(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(static listener => listener.Port)).Take(count)];

    private static async Task<StatusResponse?> StatusAsync(BenchServer member)
    {
        using MemberCalls calls = new(member.Port);
        return member.HasExited ? null : await calls.StatusAsync(StatusTimeout);
    }

    private string PeerUrl(int number) => BenchServer.Url(_ports[size + number]);
}
