using System.Diagnostics;
using Google.Protobuf;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Interop.Tests.Runbooks;

/// <summary>A snapshot file, and the keys that it must restore.</summary>
internal sealed record SavedSnapshot(string Path, Dictionary<string, string> Keys);

/// <summary>One run of a runbook: an operator's commands, a supervisor, a stopwatch, and the keys that the cluster must have.</summary>
internal sealed class Drill(Cluster cluster, Lineup lineup, Action<string, TimeSpan> note)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan RestartPause = TimeSpan.FromSeconds(1);

    private readonly Dictionary<ClusterMember, (Action Launch, long At)> _supervised = [];
    private Dictionary<string, string> _keys = [];

    public Cluster Cluster => cluster;

    public Lineup Lineup => lineup;

    /// <summary>Overwrites one key, and adds thirty.</summary>
    public async Task WriteAsync(string value)
    {
        foreach (string key in Enumerable.Range(0, 30).Select(number => $"data/{value}/{number}").Append("data/latest"))
        {
            await AnswerAsync(cluster.Members[0], () => cluster.Members[0].Client.PutAsync(key, value));
            _keys[key] = value;
        }

        await CheckAsync();
    }

    /// <summary>Every member serves exactly the expected keys, and lists exactly the expected voters. Their hashes agree, and there is no alarm.</summary>
    public async Task CheckAsync()
    {
        RangeRequest all = new() { Key = ByteString.CopyFromUtf8("data/"), RangeEnd = ByteString.CopyFromUtf8("data0") };
        foreach (ClusterMember member in cluster.Members)
        {
            RangeResponse found = await AnswerAsync(member, () => member.Client.RangeAsync(all));
            Assert.Equal(_keys, found.Kvs.ToDictionary(static each => each.Key.ToStringUtf8(), static each => each.Value.ToStringUtf8()));
            MemberListResponse list = await AnswerAsync(member, () => member.Client.MembersAsync());
            Assert.Equal(cluster.Members.Select(static each => each.PeerUrl).Order(), list.Members.SelectMany(static each => each.PeerURLs).Order());
            Assert.DoesNotContain(list.Members, static each => each.IsLearner);
            Assert.Empty((await AnswerAsync(member, member.Client.AlarmsAsync)).Alarms);
        }

        await cluster.ConvergedAsync();
    }

    /// <summary>Records the time from now until one of these members acknowledges a write.</summary>
    public Task TimeAsync(string step, params IReadOnlyList<ClusterMember> members) => TimeAsync(step, Stopwatch.GetTimestamp(), members);

    /// <summary>The same from an earlier moment. New puts do not wait for earlier ones, which may have gone to a dead leader.</summary>
    public async Task TimeAsync(string step, long began, params IReadOnlyList<ClusterMember> members)
    {
        TaskCompletionSource written = new(TaskCreationOptions.RunContinuationsAsynchronously);
        async Task ProbeAsync(ClusterMember member)
        {
            if (await TryPutAsync(member))
                written.TrySetResult();
        }

        Stopwatch waited = Stopwatch.StartNew();
        while (!written.Task.IsCompleted)
        {
            Assert.True(waited.Elapsed < Limit, $"{step}: no write within {Limit.TotalSeconds} s");
            Supervise();
            foreach (ClusterMember member in members)
                _ = ProbeAsync(member);
            await Task.WhenAny(written.Task, Task.Delay(TimeSpan.FromMilliseconds(5) + waited.Elapsed / 30));
        }

        note(step, Stopwatch.GetElapsedTime(began));
    }

    /// <summary>Starts members with the flags of founders. They are started again if they end, as by systemd.</summary>
    public void Start(params IEnumerable<ClusterMember> members)
    {
        foreach (ClusterMember member in members)
            StartSupervised(member, () => member.Launch(cluster.InitialCluster, "new"));
    }

    /// <summary>kill -9, for those that still run.</summary>
    public async Task KillAsync(params IEnumerable<ClusterMember> members)
    {
        foreach (ClusterMember member in members)
        {
            _supervised.Remove(member);
            await member.Program.KillAsync();
        }
    }

    public async Task<SavedSnapshot> SaveAsync(string name)
    {
        await CtlAsync(cluster.Members[0], "snapshot", "save", cluster.Directory(name));
        return new SavedSnapshot(cluster.Directory(name), new(_keys));
    }

    /// <summary>Restores a snapshot into each member's spare directory.</summary>
    public async Task RestoreAsync(SavedSnapshot snapshot, string token)
    {
        foreach (ClusterMember member in cluster.Members)
        {
            await Tool.OutputAsync(lineup.Utl.FileName,
            [
                .. lineup.Utl.Prefix, "snapshot", "restore", snapshot.Path, "--name", member.Name, "--data-dir", SpareOf(member),
                "--initial-cluster", cluster.InitialCluster, "--initial-cluster-token", token, "--initial-advertise-peer-urls", member.PeerUrl,
            ]);
        }

        _keys = new(snapshot.Keys);
    }

    /// <summary>Takes a snapshot of a member's volume, as its spare directory.</summary>
    public static async Task CopyVolumeAsync(ClusterMember member)
    {
        await member.Program.PauseAsync();
        await Scratch.CopyAsync(member.DataDirectory, SpareOf(member));
        await member.Program.ResumeAsync();
    }

    /// <summary>Kills members, and puts their spare directories in place of their data.</summary>
    public async Task SwapAsync(params IReadOnlyList<ClusterMember> members)
    {
        await LoseDisksAsync(members);
        foreach (ClusterMember member in members)
            Directory.Move(SpareOf(member), member.DataDirectory);
    }

    public async Task LoseDisksAsync(params IReadOnlyList<ClusterMember> members)
    {
        await KillAsync(members);
        foreach (ClusterMember member in members)
            Directory.Delete(member.DataDirectory, recursive: true);
    }

    /// <summary>Runs <c>member add</c>, and starts the member with the settings that it prints.</summary>
    public async Task AddAsync(ClusterMember member, params string[] flags)
    {
        string said = await CtlAsync(cluster.Members[0], ["member", "add", member.Name, $"--peer-urls={member.PeerUrl}", .. flags]);
        string Printed(string name) => said.Split('\n').Single(line => line.StartsWith($"{name}=", StringComparison.Ordinal)).Split('"')[1];
        member.Id = Convert.ToUInt64(said.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], 16);
        cluster.Admit(member);
        StartSupervised(member, () => member.Launch(Printed("ETCD_INITIAL_CLUSTER"), Printed("ETCD_INITIAL_CLUSTER_STATE")));
    }

    public Task RemoveAsync(ClusterMember member)
    {
        cluster.Forget(member);
        return CtlAsync(cluster.Members[0], "member", "remove", $"{member.Id:x}");
    }

    /// <summary>Repeats a command until it succeeds: a cluster refuses changes until its members have been connected for five seconds.</summary>
    public Task<string> CtlAsync(ClusterMember via, params string[] words) => Eventually.GetAsync($"'{string.Join(' ', words)}' succeeds", async complaint =>
    {
        Supervise();
        ToolResult run = await Tool.RunAsync(lineup.Ctl.FileName, [.. lineup.Ctl.Prefix, "--endpoints", via.ClientUrl, .. words]);
        if (run.ExitCode == 0)
            return run.Output;
        complaint.Text = run.Errors;
        await Task.Delay(RestartPause / 5);
        return null;
    }, Limit);

    private static string SpareOf(ClusterMember member) => $"{member.DataDirectory}.spare";

    private static async Task<bool> TryPutAsync(ClusterMember member)
    {
        try
        {
            return (await member.Client.PutAsync("probe", "")).Status == 0;
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or OperationCanceledException)
        {
            return false;
        }
    }

    private Task<T> AnswerAsync<T>(ClusterMember member, Func<Task<GrpcReply<T>>> call)
        where T : class => Eventually.GetAsync($"{member} answers", async complaint =>
        {
            Supervise();
            GrpcReply<T> reply = await call();
            complaint.Text = reply.Text;
            return reply.Message;
        }, Limit);

    private void StartSupervised(ClusterMember member, Action launch)
    {
        launch();
        _supervised[member] = (launch, Stopwatch.GetTimestamp());
    }

    private void Supervise()
    {
        foreach ((ClusterMember member, (Action launch, long at)) in _supervised.ToList())
        {
            if (!member.IsRunning && Stopwatch.GetElapsedTime(at) > RestartPause)
                StartSupervised(member, launch);
        }
    }
}
