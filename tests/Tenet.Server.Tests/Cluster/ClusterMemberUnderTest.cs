using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Server.Loops;
using Tenet.Server.Messages;

namespace Tenet.Server.Tests.Cluster;

/// <summary>One member of a <see cref="TestCluster"/>: its disk outlives it, and it may be started again.</summary>
internal sealed class ClusterMemberUnderTest(TestCluster cluster, string name, MemberOptions options)
{
    private IReadOnlyList<ITurn> _turns = [];
    private ulong _lives;

    public string Name => name;

    public MemberOptions Options { get; set; } = options;

    public SimFileSystem Disk { get; set; } = new();

    /// <summary>What the member sees of its disk, if that is not all of it.</summary>
    public Func<SimFileSystem, IFileSystem> Files { get; set; } = static disk => disk;

    public RecordingLog Log { get; private set; } = new();

    public Member? Member { get; private set; }

    public ulong Id { get; private set; }

    public bool IsRunning => Member is not null;

    /// <summary>What ended the member by itself.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Turns of these names are not run: the threads behind them wait for their disk, or for a processor.</summary>
    public string[] Stalled { get; set; } = [];

    public EngineState State => Running.Engine.Local.State;

    public Member Running => Member ?? throw new InvalidOperationException($"{name} does not run");

    /// <summary>Starts the member. While it asks the others, they run.</summary>
    public void Start()
    {
        _lives++;
        Failure = null;
        Log = new RecordingLog();
        Task<Member> opening = Member.OpenAsync(Options, new MemberEnvironment
        {
            Archive = cluster.Archive,
            Files = Files(Disk),
            Clock = cluster.Clock,
            Log = Log,
            Random = new SeededRandom(cluster.Seed + _lives * 31 + (ulong)name[^1]),
            CompleteOnPool = false,
            BackendLockTimeout = TimeSpan.Zero,
            Peers = cluster.Network.NewPort(),
        });
        cluster.RunUntil(() => opening.IsCompleted, "its start");
        Member member = opening.GetAwaiter().GetResult();
        Member = member;
        Id = member.Peers.MemberId;
        _turns = member.Turns;
    }

    /// <summary>Starts the member again and again until the others have replaced it.</summary>
    public void StartHealing() => cluster.RunUntil(
        () =>
        {
            try
            {
                Start();
                return true;
            }
            catch (MemberStartException waits) when (waits.HealsOnNextStart)
            {
                cluster.RunFor(TimeSpan.FromSeconds(2));
                return false;
            }
        },
        "it is replaced");

    /// <summary>Runs each turn once.</summary>
    public bool RunTurns()
    {
        bool worked = false;
        foreach (ITurn turn in _turns)
        {
            if (Stalled.Contains(turn.Name))
                continue;
            try
            {
                worked |= turn.RunTurn();
            }
            catch (Exception failure) when (failure is MemberRemovedException or CorruptionException)
            {
                Failure = failure;
                Member!.Fail(failure);
                Forget();
                return true;
            }
        }

        return worked;
    }

    /// <summary>SIGSTOP: nothing runs, and the connections stay open.</summary>
    public void Freeze()
    {
        Stalled = [.. _turns.Select(static turn => turn.Name)];
        cluster.Network.Freeze(Id);
    }

    public void Thaw()
    {
        Stalled = [];
        cluster.Network.Thaw();
    }

    /// <summary>Power fails; what the disk keeps is drawn.</summary>
    public void CutPower(SeededRandom random) => CutPower(Disk.Crash(random));

    public void CutPower(SimFileSystem after)
    {
        Forget();
        Disk = after;
    }

    /// <summary>Stops as an operator would; the others go on meanwhile.</summary>
    public void Stop()
    {
        Task handedOver = Running.HandOverAsync();
        cluster.RunUntil(() => handedOver.IsCompleted);
        handedOver.GetAwaiter().GetResult();
        Running.StopAsync().GetAwaiter().GetResult();
        Forget();
    }

    private void Forget()
    {
        cluster.Network.Unplug(Id);
        Member = null;
        _turns = [];
    }
}
