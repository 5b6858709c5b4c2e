using System.Runtime.ExceptionServices;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Peers;
using Tenet.Server.Plans;
using Tenet.Server.Startup;
using Tenet.Wal;

namespace Tenet.Server.Healing;

/// <summary>
/// One start of a member. It gathers the facts, and does what <see cref="StartDecision"/> says. A step that fails adds a fact, and the decision is made
/// again. Nothing is taken from an earlier start, so damage that has passed leaves no trace.
/// </summary>
internal sealed class HealingStart(MemberOptions options, MemberEnvironment environment, MemberRecovery recovery)
{
    /// <summary>The peers forget a member that heals if it does not ask them for half a minute.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(8);

    private readonly DamagedCopies _copies = new(options, environment);
    private readonly IFileSystem _files = environment.Files;
    private StartFacts _facts = new(options, LogState.None, new LossNote(0, 0, [])) { HasPlan = environment.Plan is not null };
    private RecoveredMember? _recovered;
    private ulong _process;
    private Exception _damage = new MemberStartException(HealingStatus.LacksEntries);

    private bool HasLog => WriteAheadLog.Exists(_files, options.EffectiveWalDirectory);

    /// <summary>Recovers the member and has it assembled, which builds the key index.</summary>
    /// <exception cref="MemberStartException">The member cannot start, or not now.</exception>
    /// <exception cref="CorruptionException">A file is damaged, and the member cannot heal.</exception>
    public async Task<T> OpenAsync<T>(Func<RecoveredMember, T> assemble)
    {
        try
        {
            _copies.FinishSettingAside();
            DataDirectory.Prepare(options, environment);
            if (OperatingSystem.IsWindows())
                FileReplacement.Recover(_files, options.BackendPath);
            return await DecideAsync(assemble);
        }
        catch (Exception failure) when (failure is CorruptionException or MemberStartException { Damage.KeepsLog: true } && (!options.SelfHeal || options.ForceNewCluster))
        {
            if (options.SelfHeal)
                environment.Log.Error("a damaged member does not heal with --force-new-cluster; if the other members run, start it without that flag");
            environment.Log.Error($"the data of this member is damaged. If no other member has it, {DamageReport.AdviceFor(options, environment)}");
            throw;
        }
        catch (Exception failure) when (failure is (IOException and not CorruptionException) or UnauthorizedAccessException)
        {
            throw new MemberStartException(failure.Message, failure);
        }
        finally
        {
            TakeRecovered()?.Close();
        }
    }

    private async Task<T> DecideAsync<T>(Func<RecoveredMember, T> assemble)
    {
        bool heals = options.SelfHeal && !options.ForceNewCluster;
        for (bool isExamined = false; ; isExamined = true)
        {
            try
            {
                if (!isExamined)
                    Examine(heals);
                if (await TakeAsync(StartDecision.Of(_facts)) is { } recovered)
                    return assemble(recovered);
            }
            catch (Exception failure) when (heals && IsNews(failure))
            {
                TakeRecovered()?.Close();
                if (_copies.IsDatabaseInUse())
                    throw;
                Learn(failure);
            }
        }
    }

    /// <summary>With <c>--self-heal=false</c> or <c>--force-new-cluster</c>, a person has decided that the log counts as it is.</summary>
    private void Examine(bool heals)
    {
        recovery.RemoveLeftovers();
        if (HasLog)
        {
            _facts = _facts with { Log = LogState.Sound };
            if (heals && _copies.HasConfirmedDatabase)
                _copies.UseConfirmedDatabase(recovery.LastSnapshot().Index);
            _recovered = recovery.Restart();
        }
        else if (options.ForceNewCluster)
        {
            environment.Log.Warn("--force-new-cluster is ignored: there is no write-ahead log", new LogField("wal-dir", options.EffectiveWalDirectory));
        }

        LossNote? note = heals ? LossNote.Read(_files, options.MemberDirectory) : null;
        if (note is null || (_recovered is { } log && (log.IsRestored || (note.MemberId != 0 && note.MemberId != log.MemberId))))
            _copies.DeleteNote();
        else if (_recovered is null or { IsBlank: true } or { IsAlone: true, HasKeys: false })
            Note(LogState.Lost, note);
        else if (note.PeerUrls.Count > 0)
            Note(LogState.Short, note);
    }

    /// <returns>Null if the facts have changed.</returns>
    private async Task<RecoveredMember?> TakeAsync(StartStep step)
    {
        switch (step)
        {
            case StartStep.Found:
                return recovery.Begin(await new ClusterFounding(options, environment).FoundAsync());
            case StartStep.Join:
                return recovery.Begin(await new ClusterJoin(options, environment).JoinAsync());
            case StartStep.FollowPlan:
                return await FollowPlanAsync(removedId: null);
            case StartStep.Halt when step == StartStep.Halt.Removed && await environment.IsWantedBackAsync(options, environment.StartCancellation):
                return await FollowPlanAsync(_facts.Own.MemberId);
            case StartStep.Ask ask:
                Announce();
                SurveyQuestion question = new(_facts.Own.PeerUrls.Union(PeerSurvey.ConfiguredUrls(options)), _facts.Own.ClusterId, ask.State, AskingTime);
                _facts = await _facts.WithPeersAsync(
                    () => PeerSurvey.TakeAsync(options, environment.Questions, question, environment.StartCancellation),
                    peers => peers.HasQuorumAsync(environment.Questions, options.ElectionTimeout, environment.StartCancellation));
                return null;
            case StartStep.Replace or StartStep.Begin:
                StartStep outcome = Obstacle() ?? await AskForIdAsync(step);
                _facts = _facts with { Refusal = outcome as StartStep.Halt };
                return outcome is StartStep.Begin begin ? Begin(begin) : null;
            case StartStep.Halt halt when _facts is not { Log: LogState.Short, Refusal: null }:
                throw await PauseAfterAsync(Halt(halt));
            case StartStep.GiveUp:
                environment.Log.Error(
                    $"the data of this member cannot be used, and no other member has a copy; {DamageReport.AdviceFor(options, environment)}",
                    new LogField("damage", _damage.Message),
                    new LogField("data-dir", options.DataDirectory));
                ExceptionDispatchInfo.Throw(_damage);
                return null;
            default:
                // A member with a short log waits and takes its floor while it runs, because others may need its answers.
                return TakeRecovered() ?? RunWithoutDatabase();
        }
    }

    private async Task<RecoveredMember> FollowPlanAsync(ulong? removedId)
    {
        TakeRecovered()?.Close();
        _copies.DeleteReport();
        _facts = _facts with { Log = LogState.None, Refusal = null, IsDatabaseDamaged = false };
        ClusterStart? start = await new PlannedStart(options, environment, environment.Plan!).RunAsync(removedId);
        return start is null ? recovery.Restart() : recovery.Begin(start);
    }

    /// <summary>A member that can run does not wait long for a silent peer.</summary>
    private TimeSpan AskingTime => _facts.Log == LogState.Sound ? options.BootstrapTimeout : 2 * options.ElectionTimeout;

    /// <summary>A start that is repeated spends its pause here, where it answers its peers. The first one fails at once, and then the pauses double.</summary>
    private async Task<MemberStartException> PauseAfterAsync(MemberStartException halt)
    {
        TakeRecovered()?.Close();
        environment.Waits?.Invoke(halt.Message);
        if (halt.HealsOnNextStart)
            await Task.Delay(environment.HealingFor < PauseMax ? environment.HealingFor : PauseMax, environment.Clock, environment.StartCancellation);
        return halt;
    }

    /// <summary>Other members that have forgotten need to hear that this one has no log. A sponsor calls back to see that this process has the peer URLs.</summary>
    private void Announce()
    {
        _process = Math.Max(1, environment.Random.NextUInt64());
        PeerStanding standing = new() { Kind = PeerKind.Tenet, Process = _process, IsDamaged = true };
        bool hasNoLog = _facts.Log is LogState.Lost or LogState.Damaged;
        environment.Peers.Announce(hasNoLog ? standing with { ClusterId = _facts.Own.ClusterId, HasForgotten = true, Position = default(LogPosition) } : standing);
    }

    private RecoveredMember? TakeRecovered() => Interlocked.Exchange(ref _recovered, null);

    private RecoveredMember? RunWithoutDatabase()
    {
        RecoveredMember? recovered = recovery.RunWithoutDatabase(_damage.Message);
        if (recovered is null)
            Note(LogState.Damaged, _facts.Own);
        return recovered;
    }

    /// <summary>True for a failure that tells more about the data. Each one leads to a worse state, so the start ends.</summary>
    private bool IsNews(Exception failure) => failure != _damage && _facts.Log is LogState.None or LogState.Sound or LogState.Short && failure switch
    {
        CorruptionException or MemberStartException { Damage: not null } => true,
        _ => failure.Message == MemberRemovedException.Line && _facts.Peers is null,
    };

    private void Learn(Exception failure)
    {
        if (failure is MemberStartException { Damage: { IsEmpty: true } empty })
        {
            _damage = new MemberStartException(empty.Damage);
            Note(LogState.Lost, new LossNote(empty.MemberId, empty.ClusterId, empty.PeerUrls));
            return;
        }

        LossNote own = LoggedNames.Read(_files, options);
        bool isOfLog = failure is CorruptionException damage && damage.File.StartsWith(options.EffectiveWalDirectory.TrimEnd('/'), StringComparison.Ordinal);
        if (failure.Message == MemberRemovedException.Line)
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

    /// <summary>Nothing is set aside for a finding of a single start.</summary>
    private void Note(LogState log, LossNote own) => _facts = _facts with
    {
        Log = log,
        Own = own,
        Peers = null,
        History = log == LogState.Lost ? History.Unknown : History.Read(_files, options.MemberDirectory),
        Grace = (log switch { LogState.Lost => environment.MountTimeout, LogState.Damaged => TimeSpan.FromTicks(1), _ => TimeSpan.Zero }) - environment.HealingFor,
    };

    /// <summary>What keeps the member from getting new data. It is checked before anything is removed.</summary>
    private StartStep.Halt? Obstacle()
    {
        if (_copies.LimitAdvice() is { } limit)
            return new StartStep.Halt(HealingState.NeedsOperator, limit, IsFinal: true);
        long bytes = _facts.Peers!.Standings.Max(static peer => peer.DatabaseBytes);
        return _copies.SpaceAdvice(bytes > 0 ? bytes : _copies.DatabaseBytes(), logSegments: 2) is { } space ? new StartStep.Halt(HealingState.NeedsOperator, space) : null;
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

    private RecoveredMember Begin(StartStep.Begin begin)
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
        _recovered = recovery.Begin(begin.Start) with { Floor = begin.Floor };
        if (begin.Floor is null)
            _copies.DeleteNote();
        return TakeRecovered()!;
    }

    private MemberStartException Halt(StartStep.Halt halt)
    {
        if (halt != StartStep.Halt.Removed)
        {
            Report(halt.State, halt.Next);
            return new MemberStartException($"{_damage.Message}; {halt.Next}", _damage) { HealsOnNextStart = !halt.IsFinal };
        }

        // The next start of an empty directory is like any other.
        if (!HasLog)
            _copies.DeleteNote();
        _copies.DeleteReport();
        return new MemberStartException(halt.Next);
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
}
