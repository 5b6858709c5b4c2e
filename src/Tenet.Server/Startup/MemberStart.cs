using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Apply;
using Tenet.Server.Auth;
using Tenet.Server.Healing;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Plans;
using Tenet.Server.Telemetry;
using Tenet.State.Members;
using Tenet.Wal;

namespace Tenet.Server.Startup;

/// <summary>One start of a member, from its data directory to a <see cref="StartOutcome"/>.</summary>
/// <remarks>
/// <para>
/// Raft is safe only if a member remembers its votes, and the entries that it has acknowledged. etcd trusts the directory for that. But a directory
/// can be empty, damaged, or from last week, and it cannot always tell by itself. So a start has five steps, which follow below in this order:
/// </para>
/// <list type="number">
/// <item><b>Examine.</b> It finishes what a crash has interrupted, and recovers the log and the database. What it finds becomes <see cref="StartFacts"/>.</item>
/// <item><b>Ask.</b> If something is wrong, it asks the peers who they list and where their logs end. A sound member skips this.</item>
/// <item><b>Decide.</b> The pure function <see cref="StartDecision"/> names one step. <c>Core/Healing/README.md</c> has its table.</item>
/// <item><b>Act.</b> The member runs on its log, founds or joins a cluster, sets its data aside, or halts. Without a log, a plan hands the
/// choice to <see cref="FoundingDecision"/>.</item>
/// <item><b>Verify.</b> The assembled member answers its peers, and compares itself with them before its loops run. That finds data which is intact,
/// but old or of another cluster.</item>
/// </list>
/// <para>
/// <see cref="OldPeerCheck"/> comes before the first step, or before a new log. So does the check of a <see cref="ForcingOrder"/>, which the first step carries out.
/// Steps 2 to 4 repeat, because acting can bring news: a peer says that the ID has run, or building the key index meets a damaged page. Each piece of
/// news leads to a worse state, so the loop ends. Nothing is taken from an earlier start but the time since the first failed one. So damage that has
/// passed leaves no trace, and a disk that is mounted late is used. Data is only ever renamed, and only after the peers have a place for the member.
/// </para>
/// <para>
/// Three things happen outside. A machine of <c>tenet init</c> gets its verdict first, because a superseded machine must not open its data. If its whole
/// cluster was off, it also waits for a call from a successor after the loops run, and before it is ready (<see cref="IPlanSource.BeforeServingAsync"/>).
/// A verdict then, or later, stops the member as a signal does. And the supervisor in <c>Tenet.Hosting</c> repeats a start that ends with
/// <see cref="StartOutcome.Restart"/>.
/// </para>
/// </remarks>
internal sealed class MemberStart(MemberOptions options, ForcingOrder order, MemberEnvironment environment, MemberMetrics metrics, Action<MemberCore, RecoveredMember> addFeatures)
{
    /// <summary>The peers forget a member that heals if it does not ask them for half a minute.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(8);

    private readonly TokenIssuer _tokens = TokenOptions.Open(options, environment);
    private readonly MemberRecovery _recovery = new(options, environment, new WalMeter(metrics));
    private readonly StartMemory _memory = new(options, environment.Files);
    private readonly DamagedCopies _copies = new(options, environment);
    private readonly OldPeerCheck _oldPeers = new(options, environment);
    private readonly IFileSystem _files = environment.Files;
    private RecoveredMember? _recovered;
    private ulong _process;
    private Exception _damage = new MemberStartException(HealingStatus.LacksEntries);

    private StartFacts _facts = new(options, LogState.None, new LossNote(0, 0, []))
    {
        HasPlan = environment.Plan is not null,
        MountTimeLeft = environment.MountTimeout - environment.HealingFor,
        IsFirstFinding = environment.HealingFor == TimeSpan.Zero,
    };

    /// <summary>With <c>--self-heal=false</c> or <c>--force-new-cluster</c>, a person has decided that the log counts as it is.</summary>
    private bool Heals => options.SelfHeal && !options.ForceNewCluster;

    private bool HasLog => WriteAheadLog.Exists(_files, options.EffectiveWalDirectory);

    /// <exception cref="MemberStartException">The options, the disk or the cluster do not allow a start.</exception>
    /// <exception cref="CorruptionException">A file is damaged, and the member cannot heal.</exception>
    public static async Task<StartOutcome> RunAsync(MemberOptions options, MemberEnvironment environment, Action<MemberCore, RecoveredMember> addFeatures)
    {
        if (environment.Plan is { } plan)
            options = await new PlannedStart(options, environment, plan).OptionsAsync();
        ForcingOrder order = new(options, environment.Files);
        MemberStart start = new(options with { ForceNewCluster = order.IsOpen }, order, environment, new MemberMetrics(environment.Metrics), addFeatures);
        StartOutcome outcome = await start._memory.GuardAsync(start.OpenAsync());
        if (outcome is StartOutcome.Run run)
            await VerifyAsync(run.Core);
        return outcome;
    }

    private async Task<StartOutcome> OpenAsync()
    {
        try
        {
            PrepareDirectory();
            if (HasLog)
                await (options.ForceNewCluster ? order.RequireLostClusterAsync(environment) : CheckLoggedPeersAsync());
            for (bool isExamined = false; ; isExamined = true)
            {
                if (await StepAsync(isExamined) is { } outcome)
                    return outcome;
            }
        }
        catch (Exception failure) when (IsDamage(failure) && !Heals)
        {
            string flag = options.SelfHeal ? "--force-new-cluster" : "--self-heal=false";
            environment.Log.Error($"a damaged member does not heal with {flag}; if the other members run, start it without that flag");
            environment.Log.Error($"the data of this member is damaged. If no other member has it, {DamageReport.AdviceFor(options, environment)}");
            throw;
        }
        catch (Exception failure) when (failure is (IOException and not CorruptionException) or UnauthorizedAccessException)
        {
            return new StartOutcome.Refuse(failure.Message, failure);
        }
        finally
        {
            TakeRecovered()?.Close();
        }
    }

    /// <returns>Null if the facts have changed.</returns>
    private async Task<StartOutcome?> StepAsync(bool isExamined)
    {
        try
        {
            if (!isExamined)
                Examine();
            if (StartDecision.Of(_facts) is StartStep.Ask ask)
                await AskAsync(ask.State);
            return await ActAsync(StartDecision.Of(_facts));
        }
        catch (Exception failure) when (Heals && IsNews(failure))
        {
            TakeRecovered()?.Close();
            if (_copies.IsDatabaseInUse())
                throw;
            Learn(failure);
            return null;
        }
    }

    // Examine
    private void PrepareDirectory()
    {
        _copies.FinishSettingAside();
        DataDirectory.Prepare(options, environment);
        if (OperatingSystem.IsWindows())
            FileReplacement.Recover(_files, options.BackendPath);
    }

    private async Task CheckLoggedPeersAsync()
    {
        if (_recovery.PeekAtOldCluster() is not { } cluster)
            return;
        ulong self = LoggedNames.Read(_files, options).MemberId;
        await _oldPeers.RunAsync(cluster.ClusterVersion, [.. cluster.Members.Where(member => member.Id != self)], isVoter: cluster.Voters.Contains(self));
    }

    private void Examine()
    {
        _recovery.RemoveLeftovers();
        if (HasLog)
        {
            _facts = _facts with { Log = LogState.Sound };
            if (Heals && _copies.HasConfirmedDatabase)
                _copies.UseConfirmedDatabase(_recovery.LastSnapshot().Index);
            _recovered = _recovery.Restart();
            if (options.ForceNewCluster && _recovered.Founders.Count == 0)
            {
                NewClusterForcing.Run(_recovered, environment);
                TakeRecovered()!.Close();
                _recovered = _recovery.Restart();
            }
        }
        else if (options.ForceNewCluster)
        {
            environment.Log.Warn("--force-new-cluster is ignored: there is no write-ahead log", new LogField("wal-dir", options.EffectiveWalDirectory));
        }

        LossNote? note = Heals ? LossNote.Read(_files, options.MemberDirectory) : null;
        if (note is null || (_recovered is { } log && (log.IsRestored || (note.MemberId != 0 && note.MemberId != log.MemberId))))
            _copies.DeleteNote();
        else if (_recovered is null or { IsBlank: true } or { IsAlone: true, HasKeys: false })
            Note(LogState.Lost, note);
        else if (note.PeerUrls.Count > 0)
            Note(LogState.Short, note);
    }

    private static bool IsDamage(Exception failure) => failure is CorruptionException or MemberStartException { IsDatabaseLost: true };

    /// <summary>True for a failure that tells more about the data.</summary>
    private bool IsNews(Exception failure)
    {
        if (_facts.Log is not (LogState.None or LogState.Sound or LogState.Short))
            return false;
        return IsDamage(failure) || (failure is MemberStartException { WasRemoved: true } && _facts.Peers is null);
    }

    private void Learn(Exception failure)
    {
        LossNote own = LoggedNames.Read(_files, options);
        bool isOfLog = failure is CorruptionException damage && damage.File.StartsWith(options.EffectiveWalDirectory.TrimEnd('/'), StringComparison.Ordinal);
        if (failure is MemberStartException { WasRemoved: true })
            Note(LogState.Removed, own);
        else if (isOfLog || _facts.IsDatabaseDamaged || !HasLog)
            Note(LogState.Damaged, own);
        else if (LossNote.Read(_files, options.MemberDirectory) is { } note && note.MemberId == own.MemberId)
            Note(LogState.Short, note);
        else
            Note(LogState.Sound, own);
        _facts = _facts with { IsDatabaseDamaged = !isOfLog };
        _damage = failure;
    }

    private void Note(LogState log, LossNote own) => _facts = _facts with
    {
        Log = log,
        Own = own,
        Peers = null,
        History = log == LogState.Lost ? History.Unknown : History.Read(_files, options.MemberDirectory),
    };

    // Ask
    private async Task AskAsync(HealingState state)
    {
        Announce();
        _facts = await _facts.WithPeersAsync(
            () => SurveyAsync(state),
            peers => peers.HasQuorumAsync(environment.Questions, options.ElectionTimeout, environment.StartCancellation));
    }

    /// <summary>The question also tells the peers this member's state.</summary>
    private Task<PeerSurvey> SurveyAsync(HealingState state)
    {
        // A member that can run does not wait long for a silent peer.
        TimeSpan timeout = _facts.Log == LogState.Sound ? options.BootstrapTimeout : 2 * options.ElectionTimeout;
        SurveyQuestion question = new(_facts.Own.PeerUrls.Union(PeerSurvey.ConfiguredUrls(options)), _facts.Own.ClusterId, state, timeout);
        return PeerSurvey.TakeAsync(options, environment.Questions, question, environment.StartCancellation);
    }

    /// <summary>Other members that have forgotten need to hear that this one has no log. A sponsor calls back to see that this process has the peer URLs.</summary>
    private void Announce()
    {
        _process = Math.Max(1, environment.Random.NextUInt64());
        PeerStanding standing = new() { Kind = PeerKind.Tenet, Process = _process, IsDamaged = true };
        bool hasNoLog = _facts.Log is LogState.Lost or LogState.Damaged;
        environment.Peers.Announce(hasNoLog ? standing with { ClusterId = _facts.Own.ClusterId, HasForgotten = true, Position = default(LogPosition) } : standing);
    }

    // Act. Each method returns null if it has only changed the facts.
    private async Task<StartOutcome?> ActAsync(StartStep step) => step switch
    {
        StartStep.Found => await TakeAsync(await new ClusterFounding(options, environment).FoundAsync()),
        StartStep.Join => await TakeAsync(await new ClusterJoin(options, environment).JoinAsync()),
        StartStep.FollowPlan => await FollowPlanAsync(removedId: null),
        StartStep.Replace or StartStep.Begin => await BeginAnewAsync(step),
        StartStep.Halt when step == StartStep.Halt.Removed => await LeaveAsync(),
        StartStep.Halt halt when _facts is not { Log: LogState.Short, Refusal: null } => await HaltAsync(halt),
        StartStep.GiveUp => GiveUp(),

        // A member with a short log waits and takes its floor while it runs, because others may need its answers.
        _ => RunOnLog(),
    };

    private StartOutcome.Run? RunOnLog()
    {
        if ((TakeRecovered() ?? _recovery.RunWithoutDatabase(_damage.Message)) is { } recovered)
            return Assemble(recovered);
        Note(LogState.Damaged, _facts.Own);
        return null;
    }

    private async Task<StartOutcome?> FollowPlanAsync(ulong? removedId)
    {
        TakeRecovered()?.Close();
        _copies.DeleteReport();
        _facts = _facts with { Log = LogState.None, Refusal = null, IsDatabaseDamaged = false };
        return await TakeAsync(await new PlannedStart(options, environment, environment.Plan!).RunAsync(removedId));
    }

    private async Task<StartOutcome?> TakeAsync(Placement placement)
    {
        await CheckNewPeersAsync(placement);

        // A member with a database is not new. What it lacks is its log, and the advice to delete files would mislead.
        if (placement is Placement.NewLog && !_files.FileExists(options.BackendPath))
            DataDirectory.RequireSpace(options, environment);
        if (placement is not Placement.HasRun lost)
            return Assemble(placement is Placement.NewLog begun ? _recovery.Begin(begun.Start) : _recovery.Restart());
        _damage = new MemberStartException($"{lost.Problem}, but its data directory has no log");
        if (!Heals || _copies.IsDatabaseInUse())
            return new StartOutcome.Refuse(lost.Problem, _damage);
        Note(LogState.Lost, lost.Own);
        return null;
    }

    /// <summary>A member that joins needs a majority of the others, so its own vote does not count. One that has lost its disk knows only URLs.</summary>
    private Task CheckNewPeersAsync(Placement placement) => placement switch
    {
        Placement.NewLog { Start: var start } =>
            _oldPeers.RunAsync(stored: null, [.. start.Founders.Concat(start.Remotes).Where(member => member.Id != start.MemberId)], isVoter: start.Founders.Count > 0),
        Placement.HasRun lost => _oldPeers.RunAsync(stored: null, [.. lost.Own.PeerUrls.Select(static url => new ClusterMember(0, [url], IsLearner: true, "", []))], isVoter: true),
        _ => Task.CompletedTask,
    };

    private async Task<StartOutcome?> BeginAnewAsync(StartStep step)
    {
        StartStep answer = Obstacle() ?? await AskForIdAsync(step);
        _facts = _facts with { Refusal = answer as StartStep.Halt };
        if (answer is StartStep.Begin begin)
            return Assemble(SetAside(begin));

        // The peers have heard that this member catches up, but it will not run on its database again. A peer that repairs its own must not wait for
        // this one to confirm a copy, because the replacement may in turn wait for that peer.
        if (_facts.Log == LogState.Short && answer != StartStep.Halt.Removed)
            await SurveyAsync(HealingState.WaitingForReplacement);
        return null;
    }

    /// <summary>What keeps the member from getting new data. It is checked before anything is removed.</summary>
    private StartStep.Halt? Obstacle()
    {
        if ((_copies.LimitAdvice() ?? _copies.PlaceAdvice()) is { } limit)
            return new StartStep.Halt(HealingState.NeedsOperator, limit, IsFinal: true);
        long bytes = _facts.Peers!.Standings.Max(static peer => peer.DatabaseBytes);

        // It needs the reserve of a new member too. Entries may arrive faster than their history is compacted, and it can refuse none.
        bytes = (bytes > 0 ? bytes : _copies.DatabaseBytes()) + DiskSpace.ReserveMin;
        return _copies.SpaceAdvice(bytes, logSegments: 2) is { } space ? new StartStep.Halt(HealingState.NeedsOperator, space) : null;
    }

    private async Task<StartStep> AskForIdAsync(StartStep step)
    {
        if (step is not StartStep.Replace replace)
            return step;

        // Between removal and adding no peer lists this member, and only the note tells an empty directory from a new one.
        if (!HasLog)
            _facts.Own.Write(_files, options.MemberDirectory);
        return await ReplacementRequest.AskAsync(environment, _facts, replace, _process);
    }

    private RecoveredMember SetAside(StartStep.Begin begin)
    {
        environment.Log.Warn(
            begin.Floor is null
                ? "the other members have replaced this one; it starts empty and gets its data from them"
                : "this member keeps its ID; it starts empty and gets its data from the others",
            new LogField("replaced-member-id", new MemberId(_facts.Own.MemberId)),
            new LogField("local-member-id", begin.Start.MemberId),
            new LogField("damage", _damage.Message));
        TakeRecovered()?.Close();
        _facts = _facts with { Log = LogState.Lost };
        Report(HealingState.CatchingUp, "");

        // The note comes before the log, so that no log of this ID exists without it.
        _copies.SetAsideMember(_facts.Own);
        DataDirectory.Prepare(options, environment);
        (Lineage.Unknown with { History = begin.Start.History }).Write(_files, options.MemberDirectory);
        _recovered = _recovery.Begin(begin.Start) with { Floor = begin.Floor };
        if (begin.Floor is null)
            _copies.DeleteNote();
        return TakeRecovered()!;
    }

    /// <summary>The ID was removed. A plan may still want a member in its place.</summary>
    private async Task<StartOutcome?> LeaveAsync()
    {
        if (await environment.IsWantedBackAsync(options, environment.StartCancellation))
            return await FollowPlanAsync(_facts.Own.MemberId);

        // The next start of an empty directory is like any other.
        if (!HasLog)
            _copies.DeleteNote();
        _copies.DeleteReport();
        return new StartOutcome.Removed();
    }

    /// <summary>A start that is repeated spends its pause here, where it answers its peers. The first one ends at once, and then the pauses double.</summary>
    private async Task<StartOutcome> HaltAsync(StartStep.Halt halt)
    {
        string reason = $"{_damage.Message}; {halt.Next}";
        Report(halt.State, halt.Next);
        TakeRecovered()?.Close();
        environment.Waits?.Invoke(reason);
        if (halt.IsFinal)
            return new StartOutcome.Refuse(reason, _damage);
        await Task.Delay(environment.HealingFor < PauseMax ? environment.HealingFor : PauseMax, environment.Clock, environment.StartCancellation);
        return new StartOutcome.Restart(reason, _damage);
    }

    private StartOutcome.Fail GiveUp()
    {
        environment.Log.Error(
            $"the data of this member cannot be used, and no other member has a copy; {DamageReport.AdviceFor(options, environment)}",
            new LogField("damage", _damage.Message),
            new LogField("data-dir", options.DataDirectory));
        return new StartOutcome.Fail(_damage);
    }

    private void Report(HealingState state, string next) => new DamageReport
    {
        Damage = _damage.Message,
        State = state,
        Next = next,
        FoundAt = environment.Clock.GetUtcNow() - environment.HealingFor,
        MemberId = _facts.Own.MemberId,
        ClusterId = _facts.Own.ClusterId,
        PeerUrls = _facts.Own.PeerUrls,
        IsEmpty = !HasLog,
    }.Write(_files, options.DataDirectory);

    private RecoveredMember? TakeRecovered() => Interlocked.Exchange(ref _recovered, null);

    /// <summary>This builds the key index, so it may still find damage.</summary>
    private StartOutcome.Run Assemble(RecoveredMember recovered)
    {
        CancellationTokenSource stopping = new();
        LocalMember member = new(options, environment.Clock, environment.Log, metrics, recovered.MemberId, recovered.ClusterId, stopping.Token);
        try
        {
            order.NoteStart(environment.Log);
            MemberCore core = new(new MemberEngine(member, environment, stopping, _memory.Note(recovered), _tokens));
            addFeatures(core, recovered);
            return new StartOutcome.Run(core);
        }
        catch (Exception failure)
        {
            if (failure is CorruptionException or InvariantException)
                recovered.Backend.DropCheckpoint(failure.Message);
            recovered.Close();
            throw;
        }
    }

    // Verify. Members that start together ask each other, so each answers before it asks.
    private static async Task VerifyAsync(MemberCore core)
    {
        MemberEngine engine = core.Engine;
        IPeerTransport peers = engine.Environment.Peers;
        peers.Start(core.Peers);
        if (engine.Remotes.Count > 0)
            peers.AddRemotes(engine.Remotes);
        if (engine.Data.Members.Current is { Members.Count: > 0 } members)
            peers.Update(members);
        try
        {
            RefuseReplacedData(engine);
            await new OnlyVoterCheck(engine.Local, engine.Environment, engine.State, engine.Healing, engine.Witnesses, engine.Data).ListenAsync();
            if (engine.IsRestart)
            {
                await new StartComparison(engine.Local, engine.State, engine.Healing, engine.Environment.Questions, engine.Witnesses, engine.Votes, engine.Data).RunAsync();
                engine.Votes.MeetVoters();
            }

            engine.Healing.IsStarting = false;
        }
        catch
        {
            peers.Stop();
            engine.Abandon();
            throw;
        }
    }

    /// <summary>Old data was moved back. With the machine's new record, it would supersede its own peers.</summary>
    private static void RefuseReplacedData(MemberEngine engine)
    {
        MemberOptions own = engine.Local.Options;
        if (engine.Data.Members.Current.Members.Count <= 1 || engine.Environment.Machine?.HasReplaced(engine.Local.ClusterId) != true)
            return;
        throw new MemberStartException(
            $"{own.MemberDirectory} is from before a restore or a take-over that this machine was part of. Move it away, and run 'tenet join'. "
            + "To go on with this data instead, stop all other machines, and start once with force-new-cluster");
    }
}
