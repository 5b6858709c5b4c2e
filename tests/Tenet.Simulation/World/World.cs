using Tenet.Foundation.Randomness;
using Tenet.Foundation.Text;
using Tenet.Server;
using Tenet.Simulation.Archives;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Faults;
using Tenet.Simulation.Features;
using Tenet.Simulation.Planted;
using Tenet.Simulation.Workload;

namespace Tenet.Simulation.Worlds;

/// <summary>
/// A whole cluster with its disks, its network, its clocks and its clients, in one thread, decided by one seed. At every moment one thing
/// happens: an event that is due, a turn of a loop, or the continuation of something awaited. Among those that may happen now the seed chooses.
/// </summary>
internal sealed partial class World
{
    public const int EventsKept = 400;

    private readonly int _thread = Environment.CurrentManagedThreadId;
    private readonly EventQueue _events = new();
    private readonly SeededRandom _schedule;
    private readonly SeededRandom _seeds;
    private readonly List<TurnSlot> _runnable = [];
    private readonly List<SimMember> _members = [];
    private readonly Func<PlantedBug>? _planted;
    private Exception? _failure;

    public World(WorldPlan plan, Action<string>? echo = null, Func<PlantedBug>? planted = null)
        : this(plan, new Trace(EventsKept, echo), planted, plan.Archive is null ? null : new SimArchive(plan.Archive, new SeededRandom(plan.Seed)), new ArchiveModel())
    {
    }

    /// <summary>A world that may share its trace and its archive with others, and whose cluster may have a past.</summary>
    public World(WorldPlan plan, Trace trace, Func<PlantedBug>? planted, SimArchive? archive, ArchiveModel model)
    {
        Plan = plan;
        Now = plan.StartsAt;
        _planted = planted;
        Features = FeatureCounts.OfRun(plan.Has);
        if (plan.WithChecks)
            Checker = new ClusterChecker(() => Time, new CheckerOptions { ElectionTimeout = plan.Settings.Options.ElectionTimeout, ClockRateMax = 1 + DriftMaxPerMillion / 1e6 });
        History = Checker?.History ?? new Checking.History();
        Healings = new HealingChecker(this);
        Trace = trace;
        Archive = archive;
        Model = archive is null ? null : model;
        archive?.Models.Add(model);
        _seeds = new SeededRandom(plan.Seed ^ 0x5851f42d4c957f2d);
        _schedule = _seeds.Fork();
        Clients = new SimContext(this);
        int machines = plan.Members + (plan.ChangesMembers ? SpareMachines : 0) + (plan.Has(Feature.Standby) ? 1 : 0);
        for (int i = 0; i < machines; i++)
            AddMachine(isStandby: plan.Has(Feature.Standby) && i == machines - 1);
        Network = new SimNetwork(this, _seeds.Fork(), machines) { Quality = plan.Network };
        FaultMix = new FaultMix(this, _seeds.Fork());
        Load = new ClientLoad(this, _seeds.Fork());
        Planned = plan.Has(Feature.Plan) ? new PlannedCluster(this, _seeds.Fork()) : null;
    }

    /// <summary>How much faster or slower than the world's a machine's clock may run.</summary>
    public const long DriftMaxPerMillion = 20_000;

    /// <summary>Machines that may join later.</summary>
    public const int SpareMachines = 2;

    public WorldPlan Plan { get; }

    /// <summary>The members whose removal any member has applied.</summary>
    public HashSet<ulong> RemovedIds { get; } = [];

    /// <summary>The world's own time, in ticks from its beginning.</summary>
    public long Now { get; private set; }

    public TimeSpan Time => TimeSpan.FromTicks(Now);

    public Trace Trace { get; }

    public SimNetwork Network { get; }

    public IReadOnlyList<SimMember> Members => _members;

    /// <summary>Where clients' code goes on.</summary>
    public SimContext Clients { get; }

    public FaultMix FaultMix { get; }

    public ClientLoad Load { get; }

    public Operator Operator => Load.Operator;

    /// <summary>What its calls have met.</summary>
    public CallCounts Calls { get; } = new();

    /// <summary>Who watches it all; null in a world that is only driven.</summary>
    public ClusterChecker? Checker { get; }

    public HealingChecker Healings { get; }

    /// <summary>What clients do and are told.</summary>
    public Checking.History History { get; }

    /// <summary>The archive of the cluster; null if it has none.</summary>
    public SimArchive? Archive { get; }

    /// <summary>What the archive must give back; null without one.</summary>
    public ArchiveModel? Model { get; }

    /// <summary>No member reaches the archive before this time.</summary>
    public long ArchiveAwayUntil { get; set; }

    /// <summary>If set, it judges why members end by themselves, and each is restarted whatever the reason, as systemd would.</summary>
    public Action<SimMember, Exception>? Supervisor { get; init; }

    /// <summary>If set, it adds to what each process is given.</summary>
    public Func<SimProcess, MemberEnvironment, MemberEnvironment>? Equip { get; init; }

    /// <summary>Turns that did something.</summary>
    public long Turns { get; private set; }

    public EventQueue.Planned At(long at, Action action) => _events.Add(Math.Max(at, Now), action);

    public EventQueue.Planned After(long ticks, Action action) => _events.Add(Now + ticks, action);

    public EventQueue.Planned After(TimeSpan time, Action action) => After(time.Ticks, action);

    /// <summary>Completes after a virtual time; for clients' code.</summary>
    public Task Delay(TimeSpan time)
    {
        TaskCompletionSource elapsed = new();
        After(time, () => Clients.Within(elapsed.SetResult));
        return elapsed.Task;
    }

    /// <summary>The ticks until work gets a thread. Now and then it is long enough for a write to pass.</summary>
    public long ThreadDelay() => TimeSpan.TicksPerMicrosecond * _schedule.Next(1, _schedule.Chance(0.1) ? 20_000 : 100);

    /// <summary>Says that the run has failed. The scheduler ends it before the next step.</summary>
    public void Fail(string message) => _failure ??= new SimulationFailedException(message);

    /// <summary>Says that a promise was broken.</summary>
    public void Fail(Violation violation) => _failure ??= new CheckFailedException(violation);

    /// <summary>Nothing of a world may run on another thread: it would run at another time in the next run.</summary>
    public void RequireOwnThread()
    {
        if (Environment.CurrentManagedThreadId == _thread)
            return;
        Fail($"something runs on another thread: {Environment.StackTrace}");
        throw _failure!;
    }

    public SimMember? FindByUrl(string url)
    {
        foreach (SimMember member in _members)
        {
            if (member.PeerUrl == url)
                return member;
        }

        return null;
    }

    /// <summary>A new instance of the planted bug; null if there is none.</summary>
    public PlantedBug? Plant() => _planted?.Invoke();

    public MemberFeatures FeaturesOf(SimProcess process) => new() { Audit = Plan.Has(Feature.AuditLog) ? FeatureChecker.OpenAuditLog(process) : null };

    public MemberEnvironment EnvironmentOf(SimProcess process)
    {
        process.Planted = Plant();
        MemberEnvironment environment = PlainEnvironment(process);
        environment = Equip?.Invoke(process, environment) ?? environment;
        return process.Planted?.Decorate(environment) ?? environment;
    }

    private MemberEnvironment PlainEnvironment(SimProcess process) => new()
    {
        Files = process.Machine.Disks.Log is null ? process.Machine.Disk : process.Machine.Disks,
        Archive = Archive is null ? null : new ArchivePort(Archive, process),
        Clock = process.Machine.Clock,
        Log = new SimLog(process),
        Random = _seeds.Fork(),
        Peers = process.Transport,
        ListensForPeers = true,
        CompleteOnPool = false,
        ResolveHost = static (host, _) => throw new SimulationFailedException($"somebody looks up {host}"),
        BackendLockTimeout = TimeSpan.Zero,
        MountTimeout = Plan.MountTimeout,
        HealingFor = TimeSpan.FromTicks(Now - process.Machine.HealingSince ?? 0),
        WalSegmentBytes = Plan.Settings.WalSegmentBytes,
        CheckpointFromBytes = Plan.Settings.CheckpointFromBytes,
        DefragmentStepRecords = Plan.Settings.DefragmentStepRecords,
        ApplyStepEntries = Plan.Settings.ApplyStepEntries,
        EntriesPerCut = (ulong)Plan.Settings.EntriesPerCut,
        ReadLimits = Plan.Calls.Limits,
        BudgetBytes = Plan.Calls.BudgetBytes,
        FragmentBytes = Plan.Calls.FragmentBytes,
        OutcomesMax = Plan.Calls.OutcomesMax,
        Background = process.Post,
        Pool = Plan.Features is null ? null : process.ProbePool,
        KeepsTimes = Plan.Has(Feature.Journal),
        Plan = Planned,
        Secrets = Secret,
        Observer = Checker is null && Model is null ? null : new LateObserver(Checker, process),
    };

    private byte[] Secret(int length)
    {
        byte[] bytes = new byte[length];
        _seeds.Fill(bytes);
        return bytes;
    }

    private void AddMachine(bool isStandby)
    {
        int index = _members.Count;
        string name = $"n{index + 1}";
        MemberOptions options = OptionsOf(index, name) with { IsStandby = isStandby };
        options = Plan.Features?.Configure(options, index) ?? options;
        bool isFirst = index < Plan.Members || (isStandby && Plan.Has(Feature.Plan));
        SimMember member = new(this, index, _seeds.Fork()) { Options = Plan.Archive?.Configure(options) ?? options, IsWanted = isFirst };
        _members.Add(member);
    }

    /// <summary>A member has finished its start.</summary>
    public void MemberOpened(SimMember member)
    {
        Model?.Cluster = HexId.Text(member.Member!.Engine.Local.ClusterId);
        if (Plan.HasDamage)
            Healings.Opened(member);
        Follow(member.Process!);
    }

    /// <summary>A member that began empty has promised nothing as long as it is mute. From then on it answers for all that its ID has ever said.</summary>
    private void Follow(SimProcess process)
    {
        if (process is not { IsOver: false, Probe: null, Member: { Engine.Healing.Log.IsMute: false } member })
            return;
        process.Probe = new MemberProbe(member, process.Life);
        Checker?.Started(process.Probe);
    }

    /// <summary>A process has ended: what is on its machine's disk now is all there is.</summary>
    public void ProcessEnded(SimMember member)
    {
        if (member.MemberId != 0 && !member.Injury.WasEverStruck && !_members.Exists(static other => other.Injury.IsMiswritten))
            Checker?.CheckDisk(member.MemberId, member.Disks.Copy(), member.Options);
    }

    /// <summary>
    /// Whether a start may fail like that: one that joins finds nobody to ask, one that was removed is not let in again, and where values differ a
    /// member may not know who is right.
    /// </summary>
    public bool IsExcused(SimMember member, MemberStartException failure)
    {
        if (failure.Message.Contains("data inconsistency", StringComparison.Ordinal))
            return _members.Exists(static other => other.Injury.IsMiswritten);

        // The disk of the log is lost, and no peer has said that the member has run. The database keeps it from founding, and a later start asks again.
        if (failure.Message.StartsWith("write-ahead log (", StringComparison.Ordinal) && failure.Message.Contains(") is missing", StringComparison.Ordinal))
            return member is { Injury.ToLog: true, Disks.Log: not null };
        bool changes = Plan.ChangesMembers;
        return failure.Message == MemberRemovedException.Line
            ? changes
            : CannotJoin(failure.Message) && member.Options.InitialClusterState == InitialClusterState.Existing
                && (changes || member.Injury.ToLog || member is { Options.IsStandby: true, MemberId: 0 });
    }

    /// <summary>No peer answers, a peer lists other members than the operator has seen, or none has a cluster version yet.</summary>
    private static bool CannotJoin(string failure) => failure.StartsWith("cannot fetch cluster info from peer urls", StringComparison.Ordinal)
        || failure.StartsWith("error validating peerURLs", StringComparison.Ordinal) || failure == "incompatible with current running cluster";

    /// <summary>A member that clients know of.</summary>
    public SimMember PickForClient(SeededRandom random)
    {
        int count = 0;
        foreach (SimMember member in _members)
            count += member.IsWanted ? 1 : 0;
        int choice = random.Next(Math.Max(count, 1));
        foreach (SimMember member in _members)
        {
            if (member.IsWanted && choice-- == 0)
                return member;
        }

        return _members[0];
    }

    public void MemberStoppedItself(SimMember member) => FaultMix.StartLater(member);

    /// <summary>Runs until a moment, or until something holds.</summary>
    /// <returns>Whether the condition came true; without one, true.</returns>
    public bool RunUntil(long end, Func<bool>? condition = null)
    {
        while (Now < end)
        {
            if (condition is not null && condition())
                return true;
            Step(end);
            if (Checker?.Failure is { } broken)
                throw new CheckFailedException(broken.Violation);
            if (_failure is not null)
                throw _failure;
        }

        return condition is null || condition();
    }

    private void Step(long end)
    {
        if (_events.Take(Now) is { } planned)
        {
            planned.Run();
            return;
        }

        long next = Math.Min(end, _events.NextAt);
        _runnable.Clear();
        foreach (SimMember member in _members)
            Collect(member, ref next);
        if (_runnable.Count + Continuations() == 0)
            Now = Math.Max(next, Now);

        // Most turns find nothing to do. That changes nothing, so the others need not be collected again.
        while (_runnable.Count + Continuations() is > 0 and var choices && _events.NextAt > Now)
        {
            int choice = _schedule.Next(choices);
            if (choice >= _runnable.Count)
            {
                RunContinuation(choice - _runnable.Count);
                return;
            }

            if (RunOrHold(_runnable[choice]))
                return;
            _runnable.RemoveAt(choice);
        }
    }

    /// <summary>The number of contexts that have a continuation ready to run.</summary>
    private int Continuations()
    {
        int count = Clients.Count > 0 ? 1 : 0;
        foreach (SimMember member in _members)
            count += member is { Process: { IsOver: false, IsStarved: false, Context.Count: > 0 }, IsPaused: false } ? 1 : 0;
        return count;
    }

    /// <summary>Collects the member's turns that can run now, and lowers <paramref name="next"/> to the time at which another one can.</summary>
    private void Collect(SimMember member, ref long next)
    {
        if (member.Process is not { IsOver: false } process || member.IsPaused)
            return;
        long local = member.Clock.GetTimestamp();
        long firstWakeAt = long.MaxValue;
        foreach (TurnSlot slot in process.Slots)
        {
            if (slot.WakeAt > local && slot.NotBefore <= Now)
                firstWakeAt = Math.Min(firstWakeAt, slot.WakeAt);
            else if (slot.NotBefore > Now)
                next = Math.Min(next, Math.Max(slot.NotBefore, member.Clock.WorldTimeOf(slot.WakeAt)));
            else
                _runnable.Add(slot);
        }

        next = Math.Min(next, member.Clock.WorldTimeOf(firstWakeAt));
    }

    /// <returns>False if nothing has changed.</returns>
    private bool RunOrHold(TurnSlot slot)
    {
        SimProcess process = slot.Process;
        if (process.Machine.Frozen == Volumes.None)
            return RunTurn(slot);
        if (process.Threads!.HoldBefore(slot))
            return true;
        int before = process.Disk.FrozenOperations;
        bool hasChanged = RunTurn(slot);
        if (process.Disk.FrozenOperations == before)
            return hasChanged;
        process.Threads.Hold(slot);
        return true;
    }

    /// <returns>False if nothing has changed.</returns>
    private bool RunTurn(TurnSlot slot)
    {
        SimMember member = slot.Process.Machine;
        Follow(slot.Process);
        if (slot.Process.Planted is { } before)
            before.BeforeTurn(slot.Process.Member!, slot.Turn);
        bool worked = slot.Process.RunTurn(slot);
        if (slot.Process is { IsOver: false, Planted: { } after })
            after.AfterTurn(slot.Process.Member!, slot.Turn);
        if (Archive is not null && !slot.Process.IsOver && (slot.Turn.Name is "archive" or "archive upkeep"))
            FalseAlarms.Check(slot.Process);
        (long hang, slot.Process.Hang) = (slot.Process.Hang, 0);
        if (!worked)
        {
            // A turn that wants to run and finds nothing to do: time has to pass before it is asked again.
            slot.NotBefore = Now + TimeSpan.TicksPerMicrosecond * 10;
            return slot.Process.IsOver;
        }

        Turns++;
        slot.NotBefore = Now + hang + (slot.WaitsForDisk ? member.DiskTime() : TurnTime(member, slot.Turn.Name));
        Trace.Add(Now, TraceKind.Turn, member.Name, slot.Number, slot.Process.Disk.Digest, slot.Turn.Name);
        if (slot.Process is { IsOver: false, Probe: { } probe })
            Checker?.AfterTurn(probe);
        if (slot.Turn.Name == "consensus" && !slot.Process.IsOver)
        {
            slot.Process.Outcomes?.AfterConsensusTurn();
            slot.Process.Messages.AfterConsensusTurn();
        }

        if (Plan.Features is not null && !slot.Process.IsOver)
            slot.Process.Limits.AfterTurn(slot.Turn.Name);
        return true;
    }

    /// <summary>What a turn costs, and at times another process or the collector has the processor.</summary>
    private long TurnTime(SimMember member, string loop)
    {
        long time = TimeSpan.TicksPerMicrosecond * _schedule.Next(1, 100);
        bool maySlow = member.SlowTurns > 0 && (member.SlowLoop is null || member.SlowLoop == loop);
        return maySlow && _schedule.Chance(member.SlowTurns) ? time * 1000 : time;
    }

    private void RunContinuation(int number)
    {
        if (Clients.Count > 0 && number-- == 0)
        {
            Trace.Add(Now, TraceKind.Continuation, "c", Clients.Count);
            Clients.RunOne(_schedule);
            return;
        }

        foreach (SimMember member in _members)
        {
            if (member.Process is not { IsOver: false, IsStarved: false } process || member.IsPaused || process.Context.Count == 0 || number-- > 0)
                continue;
            Trace.Add(Now, TraceKind.Continuation, member.Name, process.Context.Count);
            process.Run(() => process.Context.RunOne(_schedule));
            return;
        }
    }

    private MemberOptions OptionsOf(int index, string name) => Plan.Settings.Options with
    {
        Name = name,
        InitialCluster = [.. Enumerable.Range(1, Plan.Members).Select(static number => new InitialMember($"n{number}", [SimMember.UrlOf(number - 1)]))],
        InitialClusterToken = Plan.ClusterToken,
        AdvertisePeerUrls = [SimMember.UrlOf(index)],
        AdvertiseClientUrls = [$"http://10.0.0.{index + 1}:2379"],
    };
}
