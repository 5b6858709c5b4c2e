using Tenet.Foundation;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Server;
using Tenet.Server.Services;
using Tenet.Simulation.Features;

namespace Tenet.Simulation.Worlds;

/// <summary>
/// One life of a member, from its start to whatever ends it. Everything that its code does, it does inside <see cref="Run"/>: a turn, a
/// continuation, a timer, a message, a call. What leaves that as an exception stops it as it would stop the real one.
/// </summary>
internal sealed class SimProcess
{
    private readonly List<Action> _endings = [];
    private readonly Queue<Action> _poolWork = [];

    public SimProcess(World world, SimMember machine, int life)
    {
        World = world;
        Machine = machine;
        Life = life;
        StartedAt = world.Now;
        DiskFailed = machine.HasFullDisk;
        Context = new SimContext(world);
        Disk = new SimDiskWatch(this);
        Transport = new SimTransport(this);
    }

    public World World { get; }

    public SimMember Machine { get; }

    /// <summary>How many there were before it on this machine.</summary>
    public int Life { get; }

    public long StartedAt { get; }

    public SimContext Context { get; }

    public SimDiskWatch Disk { get; }

    public SimTransport Transport { get; }

    /// <summary>The member; null while it is starting.</summary>
    public Member? Member { get; private set; }

    /// <summary>The member's method table, by path.</summary>
    public IReadOnlyDictionary<string, Method> Methods => field ??= ServiceMethods.All(Member!).ToDictionary(static row => row.Path);

    /// <summary>The accounts of the member's callers.</summary>
    public UsageLedger Usage => Member!.Engine.Usage;

    /// <summary>The snapshots that it has installed.</summary>
    public int Snapshots { get; set; }

    /// <summary>The turns in which it has defragmented.</summary>
    public int DefragmentationTurns { get; private set; }

    public TurnSlot[] Slots { get; private set; } = [];

    /// <summary>Null while it is starting.</summary>
    public HeldThreads? Threads { get; private set; }

    /// <summary>True while calls, peers' questions, timers and continuations get no thread.</summary>
    public bool IsStarved { get; private set; }

    /// <summary>How checkers look into it.</summary>
    public Checking.IMemberProbe? Probe { get; set; }

    /// <summary>Null in a world without checks.</summary>
    public Checking.OutcomeChecker? Outcomes => World.Checker is null ? null : field ??= new(this);

    public Checking.RecallChecker Recall => field ??= new(this);

    public MessageCounter Messages => field ??= new(this);

    public LimitChecker Limits => field ??= new(this);

    /// <summary>A fault put in on purpose.</summary>
    public Planted.PlantedBug? Planted { get; set; }

    /// <summary>Nothing of it runs any more.</summary>
    public bool IsOver { get; private set; }

    /// <summary>A fault has hit its disk, so it may stop by itself.</summary>
    public bool DiskFailed { get; set; }

    /// <summary>It has started with a new database or a new ID.</summary>
    public bool HasHealed { get; set; }

    /// <summary>A sync has failed.</summary>
    public bool SyncFailed { get; set; }

    /// <summary>How long the thread whose turn runs now is held up by the archive afterwards, in ticks.</summary>
    public long Hang { get; set; }

    /// <summary>Begins the start. Completes at once unless the member has others to ask first.</summary>
    public void Start(MemberOptions options) => Run(() => _ = OpenAsync(options));

    /// <summary>Runs some of its code: now, or after the pause if it is paused, or never if it has ended.</summary>
    public void Run(Action action)
    {
        if (IsOver)
            return;
        if (Machine.IsPaused)
        {
            Machine.Hold(this, action);
            return;
        }

        try
        {
            Context.Within(action);
        }
        catch (Exception failure) when (failure is not (SimulationFailedException or Checking.CheckFailedException))
        {
            Fail(failure);
        }

        WakeAll();
    }

    /// <summary>Runs some of its code soon, as another thread would.</summary>
    public void Post(Action action) => World.After(World.ThreadDelay(), () => Run(action));

    /// <summary>Runs code that needs a thread of the pool.</summary>
    public void RunOnPool(Action action)
    {
        World.Features.Add(FeatureEvent.HeldPoolWork, IsStarved);
        if (IsStarved)
            _poolWork.Enqueue(action);
        else
            Run(action);
    }

    /// <summary>Takes the member's probe of its pool. That wakes no loop, which keeps an idle member cheap.</summary>
    public void ProbePool(IThreadPoolWorkItem probe)
    {
        if (IsStarved)
            _poolWork.Enqueue(probe.Execute);
        else
            World.After(TimeSpan.TicksPerMicrosecond, probe.Execute);
    }

    public void StarvePool() => IsStarved = true;

    public void FeedPool()
    {
        IsStarved = false;
        while (_poolWork.TryDequeue(out Action? action))
            Run(action);
    }

    public bool RunTurn(TurnSlot slot)
    {
        bool worked = false;
        try
        {
            SynchronizationContext.SetSynchronizationContext(Context);
            worked = slot.Turn.RunTurn();
        }
        catch (Exception failure) when (failure is not (SimulationFailedException or Checking.CheckFailedException))
        {
            Fail(failure);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(null);
        }

        if (worked && slot.Turn == Member!.Engine.Tasks.Defragmentation)
            DefragmentationTurns++;
        if (worked)
            WakeAll();
        else if (!IsOver)
            slot.Sleep();
        return worked;
    }

    /// <summary>Registers an action to run when the process ends; runs it at once if it has ended already.</summary>
    public void OnEnd(Action ending)
    {
        if (IsOver)
            ending();
        else
            _endings.Add(ending);
    }

    public void ForgetEnding(Action ending) => _endings.Remove(ending);

    /// <summary>It is gone: whoever talks with it finds the connection broken.</summary>
    public void End()
    {
        if (IsOver)
            return;
        IsOver = true;
        Context.Close();
        foreach (Action ending in _endings.ToArray())
            ending();
        _endings.Clear();
    }

    public void WakeAll()
    {
        foreach (TurnSlot slot in Slots)
            slot.Wake();
    }

    private async Task OpenAsync(MemberOptions options)
    {
        MemberEnvironment environment = World.EnvironmentOf(this);
        try
        {
            Member member = await Member.OpenAsync(options, environment, World.FeaturesOf(this), withThreads: false);
            if (IsOver)
                return;
            Member = member;
            Recall.Skips(member.Engine.Data.Backend.ConsistentIndex);
            int number = 0;
            Slots = [.. member.Turns.Select(turn => new TurnSlot(this, turn, number++))];
            Threads = new HeldThreads(this);
            Machine.Opened(this);
        }
        catch (Exception failure) when (failure is not (SimulationFailedException or Checking.CheckFailedException))
        {
            if (!IsOver)
                Fail(failure);
        }
    }

    /// <summary>A page may be damaged after its database was verified for a follower, and before it was sent. The follower then finds it.</summary>
    private bool HasReceivedDamage(Exception failure)
    {
        if (!World.Plan.HasDamage || failure is not CorruptionException damage || !damage.File.EndsWith(".snap.db", StringComparison.Ordinal))
            return false;
        Machine.Injury.WasEverStruck = Machine.Injury.ToDatabase = true;
        return true;
    }

    /// <summary>What <c>MemberThreads</c> does when a loop fails.</summary>
    private void Fail(Exception failure)
    {
        if (IsOver)
            return;
        World.Trace.Add(World.Now, TraceKind.Process, Machine.Name, 0, 0, $"stops itself: {failure.Message}");
        Machine.LastFailure = failure.Message;

        // A member that was removed before it did anything would take the place that was added at its URL since. Here the operator starts that one.
        bool isRemoved = failure is MemberRemovedException
            || (failure is HealingRestartException && Member?.Engine.Healing.Log.IsRemoved == true && !Machine.Injury.WasEverStruck);
        bool excused = failure switch
        {
            _ when isRemoved => World.Plan.ChangesMembers && World.RemovedIds.Contains(Machine.MemberId),

            // What a power cut leaves is to be read. So damage that nobody has done is a fault of the member, also if it could heal.
            CorruptionException => Machine.Injury.WasEverStruck || HasReceivedDamage(failure),
            HealingRestartException => Machine.Injury.WasEverStruck || Machine.Injury.IsMiswritten,

            // A member that waits to be replaced does not vote, and only one that may have forgotten something has a reason not to.
            MemberStartException { HealsOnNextStart: true } => Machine.Injury.ToLog,
            IOException or MemberStartException { InnerException: IOException } => DiskFailed,
            MemberStartException start => World.IsExcused(Machine, start),
            _ => false,
        };
        if (Member is { } member)
        {
            try
            {
                Context.Within(() => member.Fail(failure));
            }
            catch (PowerCutException)
            {
                // While it closes its files the machine goes down as well.
            }
        }

        if (isRemoved && World.Supervisor is null)
            Machine.IsWanted = false;
        End();
        if (World.Supervisor is { } supervisor)
            supervisor(Machine, failure);
        else if (!excused)
            World.Fail(new Checking.Violation(Checking.CheckerNames.Running, $"{Machine.Name} stopped itself: {failure}"));
        long? healingSince = failure is MemberStartException { HealsOnNextStart: true } ? Machine.HealingSince ?? World.Now : null;
        Machine.StoppedItself(SyncFailed);
        Machine.HealingSince = healingSince;
    }
}
