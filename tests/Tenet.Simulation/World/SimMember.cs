using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Server;
using Tenet.Server.Healing;
using Tenet.Simulation.Archives;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Faults;
using Tenet.Simulation.Features;

namespace Tenet.Simulation.Worlds;

/// <summary>A machine with a member on it: its disk and clocks, which outlive the process, and the process if one runs.</summary>
internal sealed class SimMember
{
    private readonly World _world;
    private readonly SeededRandom _random;
    private readonly List<(SimProcess Process, Action Action)> _held = [];
    private readonly CheckpointDamage _checkpoint = new();
    private bool _startsAtThaw;

    public SimMember(World world, int index, SeededRandom random)
    {
        _world = world;
        _random = random;
        Index = index;
        Name = $"n{index + 1}";
        Clock = new SimClock(world);
        Disks = SimDisks.Empty(world.Plan.Has(Feature.LogDisk));
        DiskBytes = world.Plan.Features?.DiskBytes(index, world.Plan.Settings.WalSegmentBytes) ?? long.MaxValue;
        FreeDisks();
        (DiskTimeMin, DiskTimeMax) = world.Plan.DiskTime;
    }

    public int Index { get; }

    public string Name { get; }

    public string PeerUrl => UrlOf(Index);

    public static string UrlOf(int index) => $"http://10.0.0.{index + 1}:2380";

    public SimClock Clock { get; }

    /// <summary>True if it neither sends nor takes bound proposals, as an earlier release.</summary>
    public bool IsOlder => (_world.Plan.Calls.OlderMachines >> Index & 1) != 0;

    public SimDisks Disks { get; private set; }

    /// <summary>The disk with the data directory.</summary>
    public SimFileSystem Disk => Disks.Data;

    /// <summary>The size of that disk.</summary>
    public long DiskBytes { get; private set; }

    /// <summary>True once one of its processes has received a leader's snapshot.</summary>
    public bool HasGotSnapshot { get; set; }

    /// <summary>Why it could not take a leader's snapshot; empty if it has taken one since.</summary>
    public string LastSnapshotFailure { get; set; } = "";

    /// <summary>True while a fault takes the space of one of its disks.</summary>
    public bool HasFullDisk => Disk.CapacityBytes != DiskBytes || Disks.Log is { CapacityBytes: < long.MaxValue };

    /// <summary>What takes no writes now.</summary>
    public Volumes Frozen { get; private set; }

    /// <summary>The process that runs; null while there is none.</summary>
    public SimProcess? Process { get; private set; }

    /// <summary>The member that runs and has finished its start, or null.</summary>
    public Member? Member => Process?.Member;

    /// <summary>Stopped by SIGSTOP: nothing of it runs, its connections stay.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>When its last pause ended.</summary>
    public long ResumedAt { get; private set; }

    public bool IsRunning => Process is { IsOver: false, Member: not null } && !IsPaused;

    /// <summary>True if its member takes clients.</summary>
    public bool IsServing => IsRunning && Member!.Ready.IsCompleted && Member.Engine.Healing is { Serves: true, Log.IsMute: false };

    /// <summary>The number of starts so far.</summary>
    public int Lives { get; private set; }

    /// <summary>What was done to its data.</summary>
    public Injury Injury { get; private set; } = new();

    /// <summary>Why its last process has ended by itself.</summary>
    public string LastFailure { get; set; } = "";

    /// <summary>When the first of the starts has failed that its supervisor repeats; null if the last process has ended otherwise.</summary>
    public long? HealingSince { get; set; }

    /// <summary>True if an operator has added it, so that it is no founder.</summary>
    public bool HasJoined { get; private set; }

    public Lineage Lineage => Member?.Engine.Healing.Lineage ?? Lineage.Read(Disk.Clone(), Options.MemberDirectory);

    /// <summary>The identifier of the member that started here last; 0 before the first start.</summary>
    public ulong MemberId { get; private set; }

    /// <summary>The identifier with which the machine founded or joined the cluster; 0 before that.</summary>
    public ulong BelongsTo { get; set; }

    /// <summary>True for that identifier, and for those that healing has given it since.</summary>
    public bool Owns(ulong id) => BelongsTo != 0 && (id == BelongsTo || (Injury.WasEverStruck && Succession.After(BelongsTo).Contains(id)));

    /// <summary>How often a loop's thread is not given a processor for a while, 0 to 1.</summary>
    public double SlowTurns { get; set; }

    /// <summary>Which of its loops that befalls; null for all.</summary>
    public string? SlowLoop { get; set; }

    /// <summary>How it starts next time.</summary>
    public required MemberOptions Options { get; set; }

    /// <summary>Whether the world wants it to run: false once it was removed from the cluster, or before it joins.</summary>
    public bool IsWanted { get; set; } = true;

    /// <summary>How long a sync takes, in ticks.</summary>
    public long DiskTimeMin { get; set; }

    public long DiskTimeMax { get; set; }

    public long DiskTime() => DiskTimeMax <= DiskTimeMin ? DiskTimeMin : DiskTimeMin + (long)(_random.NextDouble() * (DiskTimeMax - DiskTimeMin));

    public void Start()
    {
        if (Process is { IsOver: false })
            return;
        _startsAtThaw = Frozen != Volumes.None;
        if (_startsAtThaw)
            return;
        if (Options.ArchiveKeyFile is not null)
            KeyFile.PutOn(Disk);
        _checkpoint.Strike(_world, this, _random);
        Process = new SimProcess(_world, this, Lives++);
        Clock.Process = Process;
        Disk.Faults = Process.Disk;
        Disks.Log?.Faults = Process.Disk;
        _world.Trace.Add(_world.Now, TraceKind.Process, Name, Lives, 0, "starts");
        Process.Start(Options);
    }

    public void Opened(SimProcess process)
    {
        MemberId = process.Member!.Peers.MemberId;

        // A damaged member takes an ID that the operator has added at its URL by itself. With a plan, any member does.
        if (BelongsTo == 0 || _world.Planned is not null || (process.HasHealed && !Owns(MemberId)))
            BelongsTo = MemberId;
        _world.Trace.Add(_world.Now, TraceKind.Process, Name, (long)process.Member.Status.AppliedIndex, 0, "is up");
        _world.MemberOpened(this);
    }

    /// <summary>Power gone: what was not synced may be lost or torn.</summary>
    public void CutPower()
    {
        _world.Trace.Add(_world.Now, TraceKind.Process, Name, Disk.OperationCount, 0, "loses power");
        Replace(Disks.Crash(_random), goesDown: true);
    }

    /// <summary>kill -9: the process is gone, what it wrote is in the page cache and stays.</summary>
    public void Kill()
    {
        _world.Trace.Add(_world.Now, TraceKind.Process, Name, Disk.OperationCount, 0, "is killed");
        Replace(Disks.Copy());
    }

    /// <summary>SIGTERM: the member ends in its own way, as fast as it can.</summary>
    public void Stop()
    {
        if (Process is not { IsOver: false, Member: { } member } process || IsPaused)
            return;
        _world.Trace.Add(_world.Now, TraceKind.Process, Name, 0, 0, "is told to stop");
        process.Run(() => _ = StopAsync(process, member));
    }

    public void Pause()
    {
        _world.Trace.Add(_world.Now, TraceKind.Process, Name, 0, 0, "is paused");
        IsPaused = true;
    }

    public void Resume()
    {
        if (!IsPaused)
            return;
        _world.Trace.Add(_world.Now, TraceKind.Process, Name, _held.Count, 0, "goes on");
        IsPaused = false;
        ResumedAt = _world.Now;
        (SimProcess Process, Action Action)[] held = [.. _held];
        _held.Clear();
        foreach ((SimProcess process, Action action) in held)
            process.Run(action);
        Process?.WakeAll();
    }

    /// <summary>A client's call has arrived at the process that runs here.</summary>
    public void Reached(Operation operation)
    {
        operation.Member = MemberId;
        operation.Life = Process!.Life;
    }

    public void Hold(SimProcess process, Action action) => _held.Add((process, action));

    /// <summary>A new, empty disk: the machine was replaced.</summary>
    public void Wipe()
    {
        MemberId = 0;
        HasJoined = true;
        Injury = new Injury();
        UseDisks(SimDisks.Empty(Disks.Log is not null) with { Data = new SimFileSystem { CapacityBytes = Disk.CapacityBytes } });
    }

    /// <summary>The machine goes down, and has another disk afterwards.</summary>
    public void UseDisk(SimFileSystem disk) => UseDisks(new SimDisks(disk, Log: null));

    public void UseDisks(SimDisks disks) => Replace(disks, goesDown: true);

    /// <summary>Other programs take the disk that has this volume, but for so many bytes. The member may stop then.</summary>
    public void FillDisk(Volumes volume, long left)
    {
        SimFileSystem disk = volume == Volumes.Log ? Disks.Log ?? Disk : Disk;
        (disk.CapacityBytes, disk.ForeignBytes) = (disk.OccupiedBytes + left, 1L << 30);
        Process?.DiskFailed = true;
    }

    /// <summary>Its disks have their whole size again.</summary>
    public void FreeDisks()
    {
        Disk.ForeignBytes = 0;
        Disks.Log?.ForeignBytes = 0;
        Disk.CapacityBytes = DiskBytes;
        Disks.Log?.CapacityBytes = long.MaxValue;
    }

    public void EnlargeDisk()
    {
        if (DiskBytes == long.MaxValue)
            return;
        _world.Trace.Add(_world.Now, TraceKind.Process, Name, 0, 0, "gets a larger disk");
        _world.Features.Add(FeatureEvent.EnlargedDisks);
        Disk.CapacityBytes = DiskBytes = long.MaxValue;
    }

    /// <summary>Freezes the disk that has this volume.</summary>
    public void Freeze(Volumes volume)
    {
        Frozen = Disks.Log is null ? Volumes.Data | Volumes.Log : volume;
        _world.Features.Add(FeatureEvent.FrozenLogDisks, Frozen == Volumes.Log);
    }

    public void Thaw()
    {
        Frozen = Volumes.None;
        Process?.Threads?.Release();
        if (_startsAtThaw && IsWanted)
            Start();
    }

    /// <summary>Somebody else uses the disk, and the faults that wait for the member's process do not strike.</summary>
    public void WithoutFaults(Action<SimFileSystem> use)
    {
        IDiskFaults? faults = Disk.Faults;
        Disk.Faults = null;
        Disks.Log?.Faults = null;
        use(Disk);
        Disks.Log?.Faults = faults;
        Disk.Faults = faults;
    }

    /// <summary>
    /// The process has ended by itself and comes back. If a sync had failed the machine is restarted before that: its page cache shows what
    /// the medium will never have.
    /// </summary>
    public void StoppedItself(bool syncFailed)
    {
        Replace(syncFailed ? Disks.Crash(_random) : Disks.Copy(), goesDown: syncFailed);
        _world.MemberStoppedItself(this);
    }

    private async Task StopAsync(SimProcess process, Member member)
    {
        await member.StopAsync();
        if (process.IsOver)
            return;
        _world.Trace.Add(_world.Now, TraceKind.Process, Name, 0, 0, "has stopped");

        // A sync that fails at the very end stops nobody any more, but the page cache is as untrue as after any other.
        Replace(process.SyncFailed ? Disks.Crash(_random) : Disks.Copy(), goesDown: process.SyncFailed);
    }

    /// <summary>Nothing of the process is left; the machine goes down with it or runs on.</summary>
    private void Replace(SimDisks disks, bool goesDown = false)
    {
        if (!goesDown && Member is not null)
            _world.Network.ProcessGone(this, MemberId);

        IsPaused = false;
        HealingSince = null;
        _held.Clear();
        SimProcess? ended = Process;
        Process = null;
        Clock.Process = null;
        Disks = disks;
        ended?.End();
        _world.ProcessEnded(this);
    }
}
