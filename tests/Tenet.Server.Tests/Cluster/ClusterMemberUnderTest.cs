using System.Buffers;
using System.Text;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Server.Healing;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Cluster;

/// <summary>One member of a <see cref="TestCluster"/>: its disk outlives it, and it may be started again.</summary>
internal sealed class ClusterMemberUnderTest(TestCluster cluster, string name, MemberOptions options)
{
    private IReadOnlyList<ITurn> _turns = [];
    private ulong _lives;
    private long? _healingSince;
    private Task<Member>? _opening;

    public string Name => name;

    public MemberOptions Options { get; set; } = options;

    public SimFileSystem Disk { get; set; } = new();

    /// <summary>What the member sees of its disk, if that is not all of it.</summary>
    public Func<SimFileSystem, IFileSystem> Files { get; set; } = static disk => disk;

    /// <summary>The URL at which its peers reach it.</summary>
    public string ListensAt { get; set; } = options.AdvertisePeerUrls[0];

    public long WalSegmentBytes { get; set; } = new Wal.WalOptions().SegmentBytes;

    public int? OutcomesMax { get; set; }

    public RecordingLog Log { get; private set; } = new();

    public Member? Member { get => TestThread.Taken(field); private set; }

    public ulong Id { get; private set; }

    public bool IsRunning => Member is not null;

    /// <summary>What ended the member by itself.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Turns of these names are not run: the threads behind them wait for their disk, or for a processor.</summary>
    public string[] Stalled { get; set; } = [];

    /// <summary>Gets the member's probes of its thread pool.</summary>
    public Action<IThreadPoolWorkItem> Pool { get; set; } = static probe => probe.Execute();

    public EngineState State => Running.Engine.State;

    public Member Running => Member ?? throw new InvalidOperationException($"{name} does not run");

    /// <summary>The lines of its page of metrics.</summary>
    public string[] Metrics
    {
        get
        {
            ArrayBufferWriter<byte> page = new();
            Running.Engine.Local.Metrics.Registry.WriteText(page);
            return Encoding.UTF8.GetString(page.WrittenSpan).Split('\n');
        }
    }

    /// <summary>Starts the member. While it asks the others, they run.</summary>
    public void Start()
    {
        Task<Member> opening = BeginStart();

        // A start that is repeated adds its pause to the timeouts of its questions.
        long startedAt = cluster.Clock.GetTimestamp();
        cluster.RunUntil(() => opening.IsCompleted || cluster.Clock.GetElapsedTime(startedAt) > TimeSpan.FromSeconds(8));
        cluster.RunUntil(() => opening.IsCompleted, "its start");
        EndStart(opening);
    }

    /// <summary>Does what a supervisor does at this moment, and lets no time pass. So several members can be starting at once.</summary>
    public void Nudge()
    {
        if (IsRunning || !(_opening ??= BeginStart()).IsCompleted)
            return;
        Exception? failure = Record.Exception(() => EndStart(_opening));
        _opening = null;
        Assert.True(failure is null or MemberStartException { HealsOnNextStart: true }, failure?.Message);
    }

    private Task<Member> BeginStart()
    {
        _lives++;
        Failure = null;
        Log = new RecordingLog();
        return Member.OpenAsync(Options, new MemberEnvironment
        {
            Archive = cluster.Archive,
            Files = Files(Disk),
            Clock = cluster.Clock,
            Log = Log,
            Random = new SeededRandom(cluster.Seed + _lives * 31 + (ulong)name[^1]),
            CompleteOnPool = false,
            Pool = probe => Pool(probe),
            KeepsTimes = true,
            WalSegmentBytes = WalSegmentBytes,
            OutcomesMax = OutcomesMax,
            HealingFor = _healingSince is { } since ? cluster.Clock.GetElapsedTime(since) + TimeSpan.FromTicks(1) : TimeSpan.Zero,
            BackendLockTimeout = TimeSpan.Zero,
            Peers = cluster.Network.NewPort(ListensAt),
            ListensForPeers = true,
        });
    }

    private void EndStart(Task<Member> opening)
    {
        cluster.Network.Withdraw(ListensAt);
        _healingSince = opening.IsFaulted ? _healingSince ?? cluster.Clock.GetTimestamp() : null;
        Member member = opening.GetAwaiter().GetResult();
        Member = member;
        Id = member.Peers.MemberId;
        _turns = member.Turns;
    }

    /// <summary>Does what a supervisor does, until the member serves with sound data.</summary>
    public void Heal()
    {
        long startedAt = cluster.Clock.GetTimestamp();
        while (!IsSound)
        {
            Assert.True(cluster.Clock.GetElapsedTime(startedAt) < TimeSpan.FromMinutes(3), $"{name} does not heal: {string.Join('\n', Log.Lines.TakeLast(5))}");
            Supervise();
        }
    }

    /// <summary>Starts the member if it is down to heal, and lets a moment pass.</summary>
    public void Supervise()
    {
        if (Failure is MemberRemovedException or MemberStartException)
            throw Failure;
        try
        {
            if (!IsRunning)
                Start();
            cluster.RunFor(TimeSpan.FromMilliseconds(200));
        }
        catch (MemberStartException waits) when (waits.HealsOnNextStart)
        {
            cluster.RunFor(TimeSpan.FromSeconds(4));
        }
    }

    /// <summary>True if it serves, and knows of no damage.</summary>
    public bool IsSound => Member is { Ready.IsCompleted: true } && Healing is { Database.Damage: null, Log.IsMute: false, Step.State: HealingState.Healthy };

    public HealingStatus Healing => Running.Engine.Healing;

    /// <summary>The directories that it has set aside.</summary>
    public string[] Copies => [.. Disk.List("/data").Where(static each => each.StartsWith(DataFiles.DamagedPrefix, StringComparison.Ordinal))];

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
            catch (Exception failure) when (failure is MemberRemovedException or CorruptionException or HealingRestartException or MemberStartException)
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
