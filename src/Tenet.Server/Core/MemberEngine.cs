using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Threads;
using Tenet.Protocol.Accounting;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.Server.Auth;
using Tenet.Server.Consensus;
using Tenet.Server.Healing;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Tasks;
using Tenet.Server.Telemetry;
using Tenet.Server.Threads;
using Tenet.State.Members;
using Tenet.Wal;

namespace Tenet.Server;

/// <summary>Assembles a member's loops and state, and shuts them down. Has no thread of its own.</summary>
internal sealed class MemberEngine
{
    /// <summary>A thread that finds more messages than this after its turn leaves its answers to the pool.</summary>
    private const int BacklogMin = 4;

    private const string OutOfMemoryLine = "the member stops: the process is out of memory; free some or raise its limit, then start the member again";

    private readonly TaskCompletionSource<string> _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopping;
    private readonly Inboxes _inboxes = new();
    private readonly ConsensusLoop _consensusLoop;
    private readonly LogLoop _logLoop;
    private readonly LoopShell[] _loopShells;
    private readonly WriteAheadLog _log;
    private volatile bool _failed;
    private int _stopped;

    public MemberEngine(LocalMember member, MemberEnvironment environment, CancellationTokenSource stopping, RecoveredMember recovered, TokenIssuer tokens)
    {
        MemberOptions options = member.Options;
        Local = member;
        Environment = environment with { BackgroundFailed = failure => State.BackgroundFailure = failure };
        LeaderChanges = new LeaderChanges(environment.Completions);
        LostLeaders = new LostLeaders(member.Clock);
        Events = new RecentEvents(member.Clock);
        Memory = MemoryPlan.Of(options, environment);
        Usage = new UsageLedger(Memory.BudgetBeside(0), options.WarningUnaryRequestDuration, environment.Log, scheduler: Environment.Scheduler);
        Copies = new DamagedCopies(options, environment);
        Healing = new HealingStatus(options, environment, _inboxes.HealingSignal);
        Healing.Begin(recovered);
        _stopping = stopping;
        _log = recovered.Log;
        _inboxes.Consensus.MessageBytesMax = Memory.InboxBytes;
        Remotes = recovered.Remotes;
        IsRestart = recovered.Founders.Count == 0 && recovered.Remotes.Count == 0;

        Data = MemberData.Open(member, Environment, () => State.Term, Usage.Budget, Memory, recovered.Backend, tokens.Simple, _inboxes.WatchSignal.Set);
        Space = new SpaceMeter(member, State, Data, Healing);
        Data.Quota.ExemptBytes = () => Space.ExemptPageBytes;
        Requests = new MemberRequests(member, Environment, State, Healing.Database.ReportDamage, Usage.ShedReason, Data, Space, tokens, _inboxes, Hooks);
        Tasks = new MemberTasks(member, Environment, State, Healing, Data, Space, Requests, recovered.Log, _inboxes, Hooks);
        Histories = new PeerHistories(member, State, Data.Members, Hooks);
        HistoryRecorder history = new(member, State, Environment.Files, Data, Histories, _inboxes.CommitSignal) { CanHavePeers = OnlyVoterCheck.CanHavePeers(options, environment) };
        history.Recover(recovered.Snapshot, recovered.Entries, recovered.HardState.Commit, Healing.Database.IsOpen);
        PeerInbox = new PeerInbox(member, State, Healing, Healing.MarkCopied, Data.Members, _inboxes.Consensus, recovered.SnapshotFiles);

        MemoryStorage storage = Storage(recovered);
        Node = NewNode(storage, recovered.Founders);
        _consensusLoop = NewConsensusLoop(storage);
        _logLoop = new LogLoop(recovered.Log, recovered.SnapshotFiles, _inboxes.Log, _inboxes.Consensus, Tasks.Disk.Signal, member.Clock, State.Times);
        EntryNotes notes = new(options, Environment.Observer, Data, history, Hooks);
        ApplyLoop applyLoop = new(
            member, Environment, State, Healing, Data, Requests.Pending, Requests.Applied, _inboxes, NewApplyEvents(), notes, recovered.SnapshotFiles, recovered.Snapshot);
        SnapshotDispatch dispatch = new(member, Healing, Environment.Peers, Requests, _inboxes.Consensus);
        CommitLoop commitLoop = new(member, recovered.Snapshot.Index, Data.Backend, recovered.SnapshotFiles, dispatch.Send, _inboxes, Hooks);
        StateGauges.Register(member, State, Data, Space, Requests.Pending);
        AbsentParts.Register(member.Metrics.Registry);
        Witnesses = new Witnesses(member, State, Healing, Environment.Peers, Environment.Questions, Environment.Completions, Data, Requests);
        Votes = new VoteRule(member, State, Healing, Witnesses, Histories, Data.Members);
        Node.Core.MayElect = Votes.Allows;
        Healing.WithheldVote = Votes.StatusLine;
        HealingLoop = NewHealingLoop();
        Tasks.Checks.Add(HealingLoop, needsDatabase: false);

        LoopShell log = new("tenet log", _inboxes.LogSignal, [_logLoop]) { Errands = ErrandKinds.Consensus };
        LoopShell apply = new("tenet apply", _inboxes.ApplySignal, [applyLoop])
        {
            Errands = ErrandKinds.Consensus | ErrandKinds.Answers,
            HasBacklog = () => _inboxes.Apply.Work.Count > BacklogMin,
        };
        LoopShell commit = new("tenet commit", _inboxes.CommitSignal, [history, commitLoop]);
        bool alone = IsAlone(recovered);
        EngineShell = alone
            ? new LoopShell("tenet engine", _inboxes.ConsensusSignal, [_consensusLoop, _logLoop, applyLoop])
            {
                Errands = ErrandKinds.Answers,
                HasBacklog = () => _inboxes.Consensus.Proposals.Count > BacklogMin,
            }
            : new LoopShell("tenet consensus", _inboxes.ConsensusSignal, [_consensusLoop]);
        SplitShells = alone ? [log, apply] : [];
        _loopShells = alone ? [commit] : [log, apply, commit];
    }

    /// <summary>The member's identity, options, clock and log.</summary>
    public LocalMember Local { get; }

    public MemberEnvironment Environment { get; }

    /// <summary>What the loops publish.</summary>
    public EngineState State { get; } = new();

    public FeatureHooks Hooks { get; } = new();

    public LeaderChanges LeaderChanges { get; }

    public LostLeaders LostLeaders { get; }

    public RecentEvents Events { get; }

    public MemoryPlan Memory { get; }

    public SpaceMeter Space { get; }

    /// <summary>Who uses the member, and the memory that clients hold.</summary>
    public UsageLedger Usage { get; }

    /// <summary>The stored state.</summary>
    public MemberData Data { get; }

    /// <summary>The request path.</summary>
    public MemberRequests Requests { get; }

    /// <summary>The background tasks.</summary>
    public MemberTasks Tasks { get; }

    /// <summary>What is wrong with the member's data, and what the loops may do meanwhile.</summary>
    public HealingStatus Healing { get; }

    public HealingLoop HealingLoop { get; }

    public DamagedCopies Copies { get; }

    public Witnesses Witnesses { get; }

    public PeerHistories Histories { get; }

    public VoteRule Votes { get; }

    /// <summary>The members of a cluster that is being joined for the first time.</summary>
    public IReadOnlyList<ClusterMember> Remotes { get; }

    /// <summary>True if the member restarts from an existing log.</summary>
    public bool IsRestart { get; }

    public ConsensusInbox Consensus => _inboxes.Consensus;

    public ApplyInbox Applying => _inboxes.Apply;

    /// <summary>Belongs to the consensus loop; a simulation looks at it between turns.</summary>
    public RaftNode Node { get; }

    public Task<string> Failure => _failure.Task;

    public Task Ready => Tasks.Versions.Ready;

    /// <summary>Whether the member has stopped because of damaged data, and its healing goes on at the next start.</summary>
    public bool HealsOnNextStart { get; private set; }

    /// <summary>True if the member has stopped because the cluster has removed it.</summary>
    public bool WasRemoved { get; private set; }

    /// <summary>Receives the peers' messages for Raft.</summary>
    public PeerInbox PeerInbox { get; }

    public Inboxes Inboxes => _inboxes;

    /// <summary>The thread of the consensus loop. While the member is alone, it also runs the log and apply loops.</summary>
    public LoopShell EngineShell { get; }

    /// <summary>The loops that move from <see cref="EngineShell"/> to their own threads when a second member joins.</summary>
    public IReadOnlyList<LoopShell> SplitShells { get; }

    /// <summary>All other threads. No task can be added once this was read.</summary>
    public IReadOnlyList<LoopShell> OtherShells => field ??= [.. _loopShells, .. Tasks.Shells];

    /// <summary>Called once on the consensus loop, when the cluster has more than one member.</summary>
    public Action? OthersJoined { get; set; }

    public IReadOnlyList<ITurn> Turns => [.. EngineShell.Turns, .. OtherShells.SelectMany(static shell => shell.Turns)];

    /// <summary>New requests are refused from now on.</summary>
    /// <returns>False if the member is stopping already.</returns>
    public bool BeginStop()
    {
        if (Interlocked.Exchange(ref _stopped, 1) == 1)
            return false;
        Say("closing etcd server");
        Refuse();
        return true;
    }

    /// <summary>After the last turn: everything applied goes to the backend, the features make their last writes, the log is closed.</summary>
    public void EndStop(bool hasThreads)
    {
        _consensusLoop.Stop();
        if (!_failed)
        {
            SaveLastCommitIndex();
            CommitLast();
            foreach (Action<bool> stop in Tasks.AtStop)
                stop(hasThreads);
        }

        Close();
        Say("closed etcd server");
    }

    private void Say(string what) => Local.Log.Info(
        what,
        new LogField("name", Local.Options.Name),
        new LogField("data-dir", Local.Options.DataDirectory),
        new LogField("advertise-peer-urls", Local.Options.AdvertisePeerUrls),
        new LogField("advertise-client-urls", Local.Options.AdvertiseClientUrls));

    /// <summary>Before the first turn: the member does not start after all. Nothing was written.</summary>
    public void Abandon()
    {
        Refuse();
        if (Interlocked.Exchange(ref _stopped, 1) == 0)
            Close();
    }

    /// <summary>Called when a turn has failed. All requests are refused from now on.</summary>
    public void BeginFail(Exception failure)
    {
        HealsOnNextStart = Heals(failure);
        Refuse();
        Environment.Peers.Stop();
        if (failure is MemberRemovedException)
        {
            Local.Log.Warn("server error", new LogField("error", failure.Message));
            Local.Log.Warn("data-dir used by this member must be removed", new LogField("data-dir", Local.Options.DataDirectory));
            return;
        }

        if (failure is HealingRestartException)
            Local.Log.Warn(Line(failure));
        else if (HealsOnNextStart || failure is MemberStartException)
            Local.Log.Error(Line(failure));
        else
            Local.Log.Panic(Line(failure), new LogField("error", failure));
    }

    /// <summary>
    /// Called after the last turn. An entry may be half applied, so the backend is not committed; recovery applies the entry again. The exception is a
    /// member that was removed from its cluster: it stopped between two entries, and the next start must see the removal at once.
    /// </summary>
    public void EndFail(Exception failure)
    {
        _consensusLoop.Stop();
        if (failure is MemberRemovedException && Volatile.Read(ref _stopped) == 0)
            CommitLast();

        // The next start must find the damage before a loop meets it again.
        if (failure is CorruptionException or InvariantException)
            Data.Backend.DropCheckpoint(failure.Message);
        _failed = true;
        if (Interlocked.Exchange(ref _stopped, 1) == 0)
            Close();

        if (failure is CorruptionException && !HealsOnNextStart && Data.Members.Current.Members.Count == 1)
            Local.Log.Error($"the data of this member cannot be used, and no other member has a copy; {DamageReport.AdviceFor(Local.Options, Environment)}");
        WasRemoved = failure is MemberRemovedException;
        _failure.TrySetResult(Line(failure));
    }

    /// <summary>Reports a failure for which <see cref="EndFail"/> could not finish. A stop then closes the files, and commits nothing.</summary>
    public void GiveUp(Exception failure)
    {
        State.Stopping = true;
        HealsOnNextStart = false;
        _failed = true;
        _failure.TrySetResult(failure is OutOfMemoryException ? OutOfMemoryLine : "the member stops: it has failed, and could not shut down in order");
    }

    /// <summary>A loop cannot go on after it has met damage. The next start runs on the log alone, or on the database if the damage has passed.</summary>
    private bool Heals(Exception failure) =>
        failure is HealingRestartException || (failure is CorruptionException && Local.Options.SelfHeal && Data.Members.Current.Members.Count > 1);

    private static string Line(Exception failure) => failure switch
    {
        HealingRestartException => $"the member restarts to heal: {failure.Message}",
        MemberRemovedException => MemberRemovedException.Line,
        OutOfMemoryException => OutOfMemoryLine,
        InvariantException => $"the member stops: an internal invariant was violated: {failure.Message}",
        CorruptionException => $"the member stops: damaged data: {failure.Message}",
        IOException => $"the member stops: the disk failed: {failure.Message}",
        _ => $"the member stops: {failure.Message}",
    };

    private void Refuse()
    {
        State.Stopping = true;
        _ = Environment.Completions.CancelAsync(_stopping);
    }

    /// <summary>It may still wait in the log loop's mailbox (see <see cref="LogOutbox"/>). Tools that read the directory take it for the end of the history.</summary>
    private void SaveLastCommitIndex()
    {
        try
        {
            _logLoop.RunTurn();
        }
        catch (IOException failure)
        {
            // Nothing of it was acknowledged.
            Local.Log.Warn("failed to write the last records of the write-ahead log", new LogField("error", failure));
        }
    }

    private void CommitLast()
    {
        try
        {
            Data.Backend.CommitNow();
            Data.Backend.ForgetCrashes();
        }
        catch (IOException failure)
        {
            // Everything is in the log; the next start applies it again.
            Local.Log.Error("failed to commit the backend", new LogField("error", failure));
        }
    }

    private void Close()
    {
        foreach (Action close in Tasks.AtClose)
            close();
        Environment.OptionalFiles.Close();
        Healing.Close();
        try
        {
            _log.Dispose();
        }
        catch (IOException failure)
        {
            // What was acknowledged has been synced before; recovery deals with the rest.
            Local.Log.Warn("failed to close the write-ahead log", new LogField("error", failure));
        }

        Data.Backend.Dispose();
        Tasks.UnlinkedFiles.Close();
    }

    private RaftNode NewNode(MemoryStorage storage, IReadOnlyList<(ulong Id, ReadOnlyMemory<byte> Context)> founders)
    {
        RaftOptions options = new()
        {
            Id = Local.MemberId,
            ElectionTicks = Local.Options.ElectionTicks,
            PreVote = Local.Options.PreVote,
            InflightBytesMax = (ulong)Memory.InflightBytes,
            ConfirmsByAsking = true,
        };
        RaftNode node = new(options, storage, Environment.Random.Fork(), new RaftLines(Local.Log));
        if (founders.Count > 0)
            node.Bootstrap(founders);
        return node;
    }

    private ConsensusLoop NewConsensusLoop(MemoryStorage storage) =>
        new(Local, State, Healing, Usage.Budget, Data.Memory.Plan, Events, LeaderChanges, LostLeaders,
            Environment.Peers, Node, storage, _inboxes, Requests.Reads, Requests.Pending, Data.Outcomes, Data.Members, Environment.Pool)
        {
            LeadershipLost = Tasks.Leases.OnLeadershipLost,
            LeaderKnown = Tasks.Versions.Wake,
            OthersJoined = () => OthersJoined?.Invoke(),
            MemoryResized = OnMemoryResized,
        };

    /// <summary>The next turn of the apply loop gives the clients their new budget.</summary>
    private void OnMemoryResized()
    {
        Data.Backend.BatchBytes = Memory.BatchBytes;
        _inboxes.ApplySignal.Set();
    }

    /// <summary>These tasks keep votes and logs safe, so every member has them.</summary>
    private HealingLoop NewHealingLoop()
    {
        HealingProgress progress = new(Local, Healing, Events, Environment.Files, Copies, Witnesses);
        HealingLoop loop = new(Local, Healing, progress);
        loop.Add(HealingRank.Removal, new Retirement(Local, Environment, State, Healing, Data, Witnesses));
        loop.Add(HealingRank.Log, new LogRepair(Local, State, Healing, Data, Witnesses, progress));
        loop.Add(HealingRank.Id, new IdConfirmation(Local, State, Healing, Witnesses, Data.Members, progress));
        loop.Add(HealingRank.Strangers, new OnlyVoterCheck(Local, Environment, State, Healing, Witnesses, Data));
        return loop;
    }

    private ApplyEvents NewApplyEvents()
    {
        ApplyEvents events = new(Local, Data.Members, Data.Alarms, Data.Auth, Data.Compactions)
        {
            RaiseNoSpace = Requests.Admission.RaiseNoSpaceAsync,
            CompactionStarted = Tasks.Compaction.Wake,
            TermOpened = Tasks.Leases.OnTermOpened,
            VersionsDue = Tasks.Versions.Wake,
            AlarmsChanged = Healing.Wake,
            LeaveRequested = Healing.Leaves.OnRequested,
            Published = Healing.ReportPublished,
        };
        events.ShowAlarms();
        events.ShowClusterVersion();
        return events;
    }

    /// <summary>True if this is the only member, and it neither founds a cluster with others nor joins one.</summary>
    private static bool IsAlone(RecoveredMember recovered)
    {
        ConfState known = recovered.Snapshot.ConfState;
        int members = recovered.Founders.Count + known.Voters.Count + known.Learners.Count;
        return members == 1;
    }

    private static MemoryStorage Storage(RecoveredMember recovered)
    {
        MemoryStorage storage = new();
        storage.ApplySnapshot(recovered.Snapshot);
        storage.SetHardState(recovered.HardState);
        storage.Append(recovered.Entries);
        return storage;
    }
}
