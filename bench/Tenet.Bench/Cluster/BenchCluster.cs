using System.Diagnostics;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Cluster;

/// <summary>Members on this machine, each with its own data directory. Members are known by their number, from 0.</summary>
internal sealed class BenchCluster : IDisposable
{
    /// <summary>The timeout for a state that the cluster reaches by itself.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);
    private readonly ServerProgram _program;
    private readonly List<BenchServer> _members = [];
    private readonly MemberCalls[] _calls;

    private BenchCluster(ServerProgram program, MemberArguments[] members)
    {
        _program = program;
        _calls = [.. members.Select(static member => new MemberCalls(member.ClientPort))];
    }

    public IReadOnlyList<BenchServer> Members => _members;

    public IReadOnlyList<MemberCalls> Calls => _calls;

    /// <summary>Founds a cluster of three.</summary>
    public static Task<BenchCluster> StartAsync(ServerProgram program, string directory, params string[] flags) =>
        StartAsync(program, [.. MemberArguments.Founders(3, directory).Select(static member => member with { ClusterToken = "bench" })], flags);

    /// <summary>Starts the members, for the first time or on the directories that they left, and waits until each answers linearizable reads.</summary>
    public static async Task<BenchCluster> StartAsync(ServerProgram program, MemberArguments[] members, string[] flags)
    {
        BenchCluster cluster = new(program, members);
        try
        {
            foreach (MemberArguments member in members)
                cluster._members.Add(new BenchServer(program, member, flags));
            foreach (BenchServer member in cluster._members)
                await member.WaitHealthyAsync();
            await cluster.WaitInSyncAsync();
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    /// <summary>The number of the leader that all members agree on, once all have applied what the leader had.</summary>
    public async Task<int> WaitInSyncAsync()
    {
        long began = Stopwatch.GetTimestamp();
        StatusResponse?[] states = [];
        while (Stopwatch.GetElapsedTime(began) < Limit)
        {
            states = await Task.WhenAll(_calls.Select(calls => calls.StatusAsync(MaxWait)));
            int leader = Array.FindIndex(states, state => state is not null && state.Leader == state.Header.MemberId);
            if (leader >= 0 && states.All(state => state is not null && state.Leader == states[leader]!.Leader && state.RaftTerm == states[leader]!.RaftTerm)
                && await HaveAppliedAsync(states[leader]!.RaftIndex, began))
                return leader;
            await Task.Delay(20);
        }

        throw new InvalidOperationException($"the members of {_program.Name} do not agree: {string.Join(", ", states.Select(state => state?.ToString() ?? "silent"))}");
    }

    /// <summary>Closes the connections of <see cref="Calls"/> for good, so that the members have only those of a load.</summary>
    public void Disconnect() => Array.ForEach(_calls, static calls => calls.Dispose());

    public void Dispose()
    {
        _members.ForEach(static member => member.Dispose());
        Disconnect();
    }

    private async Task<bool> HaveAppliedAsync(ulong index, long began)
    {
        while (Stopwatch.GetElapsedTime(began) < Limit)
        {
            StatusResponse?[] states = await Task.WhenAll(_calls.Select(calls => calls.StatusAsync(MaxWait)));
            if (states.All(state => state?.RaftAppliedIndex >= index))
                return true;
            await Task.Delay(20);
        }

        return false;
    }
}
