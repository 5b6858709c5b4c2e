using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Peers;
using Tenet.Server.Startup;
using Tenet.State.Backends;
using Tenet.State.Members;
using Tenet.Wal;

namespace Tenet.Server.Healing;

/// <summary>
/// Decides how a member starts (README.md): with its data, on its log alone, or under a new ID. It examines the data at every start, so damage that has
/// passed leaves no trace.
/// </summary>
internal sealed class HealingStart(MemberOptions options, MemberEnvironment environment, MemberRecovery recovery)
{
    private readonly DamagedCopies _copies = new(options, environment);

    private bool HasLog => WriteAheadLog.Exists(environment.Files, options.EffectiveWalDirectory);

    /// <summary>Recovers the member and has it assembled, which reads the whole database.</summary>
    /// <exception cref="MemberStartException">The member cannot start, or not now.</exception>
    /// <exception cref="CorruptionException">A file is damaged, and the member cannot heal.</exception>
    public async Task<T> OpenAsync<T>(Func<RecoveredMember, T> assemble)
    {
        DataDirectory.Prepare(options, environment);
        try
        {
            if (OperatingSystem.IsWindows())
                FileReplacement.Recover(environment.Files, options.BackendPath);
            return options.SelfHeal && !options.ForceNewCluster ? await ExamineAsync(assemble) : assemble(await recovery.RunAsync());
        }
        catch (CorruptionException) when (options.SelfHeal && options.ForceNewCluster)
        {
            environment.Log.Error("a damaged member does not heal with --force-new-cluster; if the other members run, start it without that flag");
            throw;
        }
        catch (Exception failure) when (failure is (IOException and not CorruptionException) or UnauthorizedAccessException)
        {
            throw new MemberStartException(failure.Message, failure);
        }
    }

    private async Task<T> ExamineAsync<T>(Func<RecoveredMember, T> assemble)
    {
        DamageReport? report = DamageReport.Read(environment.Files, options.DataDirectory);
        if (report is { KeepsLog: false } && !HasLog)
            return assemble(await ReplaceAsync(report));
        try
        {
            if (_copies.HasConfirmedDatabase && HasLog)
                _copies.UseConfirmedDatabase(report, recovery.LastSnapshot().Index);
            RecoveredMember recovered = await recovery.RunAsync();
            if (!IsShort(recovered, report))
                return assemble(recovered);
            recovered.Close();
        }
        catch (MemberStartException removed) when (removed.Message == MemberRemovedException.Line)
        {
            return assemble(await ReplaceAsync(await RequireSuccessorAsync(removed)));
        }
        catch (Exception failure) when (failure is CorruptionException or MemberStartException { Damage: not null })
        {
            return assemble(await RecoverDamagedAsync(failure, report));
        }

        return assemble(await ReplaceAsync(report!));
    }

    /// <summary>True if a peer's evidence against this ID still holds: nobody has put a longer log in its place.</summary>
    private static bool IsShort(RecoveredMember recovered, DamageReport? report) => report?.MemberId == recovered.MemberId && recovered.LastIndex <= report.ShortUpTo;

    private async Task<RecoveredMember> RecoverDamagedAsync(Exception failure, DamageReport? earlier)
    {
        DamageReport report = Describe(failure);
        if (report.PeerUrls.Count == 0)
            throw GiveUp(failure, $"no other member has a copy; {DamageReport.AdviceFor(environment)}");
        if (_copies.IsDatabaseInUse())
            throw Rethrown(failure);
        if (report.KeepsLog && HasLog)
        {
            try
            {
                if (await RecoverFromLogAsync(report, earlier) is { } recovered)
                    return recovered;
            }
            catch (CorruptionException alsoLog)
            {
                report = report with { Damage = $"{report.Damage}; {alsoLog.Message}" };
            }
        }

        // The list in this member's database may be outdated.
        if (!ReplacementRequest.HasMajorityWithout(report.Members, report.MemberId) && !ReplacementRequest.HasMajorityWithout(await SurveyAsync(report), report.MemberId))
            throw GiveUp(failure, ReplacementRequest.NoMajorityAdvice);

        // A replacement cannot be undone, so it needs the same finding at two starts.
        if (earlier is { KeepsLog: false } && earlier.MemberId == report.MemberId)
            return await ReplaceAsync(earlier);
        (report with { KeepsLog = false }).Write(environment.Files, options.DataDirectory);
        environment.Log.Error(
            report.IsEmpty
                ? "this member has run before, but its data directory is empty; it waits for its disk, and then asks the other members to replace it"
                : "the data of this member cannot be used; at its next start it asks the other members to replace it",
            new LogField("local-member-id", new MemberId(report.MemberId)),
            new LogField("damage", report.Damage),
            new LogField("report", _copies.ReportPath));
        throw new MemberStartException(failure.Message, failure) { HealsOnNextStart = true };
    }

    /// <returns>Null if the log alone is not enough to run on.</returns>
    private async Task<RecoveredMember?> RecoverFromLogAsync(DamageReport report, DamageReport? earlier)
    {
        if (await ReplaceBesideOlderVersionsAsync(report) is { } replaced)
            return replaced;
        RecoveredMember? recovered = recovery.RunWithoutDatabase(report.Damage);
        if (recovered is null || !IsShort(recovered, earlier))
            return recovered;
        recovered.Close();
        return await ReplaceAsync(earlier!);
    }

    /// <returns>Null if a peer can send its database, or if the replacement is refused. The member then keeps its vote.</returns>
    private async Task<RecoveredMember?> ReplaceBesideOlderVersionsAsync(DamageReport report)
    {
        if (!ReplacementRequest.IsTheOnlyWay(await SurveyAsync(report)))
            return null;
        try
        {
            return await ReplaceAsync(report with { KeepsLog = false });
        }
        catch (MemberStartException refused) when (refused.Message != MemberRemovedException.Line)
        {
            environment.Log.Warn("the other members did not replace this one", new LogField("error", refused.Message));
            return null;
        }
    }

    /// <summary>The database says that this ID was removed. That is final unless the healing did it.</summary>
    private async Task<DamageReport> RequireSuccessorAsync(MemberStartException removed)
    {
        DamageReport report = Describe(removed) with { Damage = Succession.WasReplaced, KeepsLog = false };
        return Succession.HasReplaced(await SurveyAsync(report), report.MemberId) ? report : throw Rethrown(removed);
    }

    private async Task<RecoveredMember> ReplaceAsync(DamageReport report)
    {
        ClusterStart start = await new ReplacementRequest(options, environment).RunAsync(report);
        report = _copies.SetAsideMember(report);
        DataDirectory.Prepare(options, environment);
        RecoveredMember member = recovery.Begin(start);
        try
        {
            (Lineage.Unknown with { History = start.History }).Write(environment.Files, options.MemberDirectory);
            _copies.End(report);
            return member;
        }
        catch
        {
            member.Close();
            throw;
        }
    }

    private Task<PeerSurvey> SurveyAsync(DamageReport report) => PeerSurvey.TakeAsync(
        options,
        environment.Questions,
        new SurveyQuestion(report.PeerUrls, report.ClusterId, HealingState.Healthy, options.BootstrapTimeout),
        environment.StartCancellation);

    /// <summary>Makes the report of a failure, with the IDs and URLs that can still be read.</summary>
    private DamageReport Describe(Exception failure)
    {
        DateTimeOffset now = environment.Clock.GetUtcNow();
        if (failure is MemberStartException { Damage: { IsEmpty: true } empty })
            return empty with { FoundAt = now, SeenAt = now };
        LoggedNames log = LoggedNames.Read(environment.Files, options);
        IReadOnlyList<ClusterMember> members = StoredMembers();
        IEnumerable<string> urls = members.Count > 0
            ? members.Where(member => member.Id != log.MemberId).SelectMany(static member => member.PeerUrls)
            : log.PeerUrls.Union(PeerSurvey.ConfiguredUrls(options));
        return new DamageReport
        {
            Damage = failure.Message,
            KeepsLog = failure is not CorruptionException damage || !damage.File.StartsWith(options.EffectiveWalDirectory.TrimEnd('/'), StringComparison.Ordinal),
            FoundAt = now,
            SeenAt = now,
            MemberId = log.MemberId,
            ClusterId = log.ClusterId,
            Members = members,
            PeerUrls = [.. urls.Except(PeerSurvey.OwnUrls(options))],
        };
    }

    /// <summary>The members in the database, with one that a replacement is about to add; none if it cannot be read.</summary>
    private IReadOnlyList<ClusterMember> StoredMembers()
    {
        try
        {
            DiskReading.All(environment.Files, options.BackendPath);
            using Backend backend = Backend.Open(environment.Files, options.BackendPath, new BackendOptions { ReadOnly = true, LockTimeout = TimeSpan.Zero });
            MemberStore store = new(backend);
            return store.Awaited is { } awaited ? [.. store.Current.Members, awaited] : store.Current.Members;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or TimeoutException)
        {
            return [];
        }
    }

    private Exception GiveUp(Exception failure, string advice)
    {
        environment.Log.Error($"the data of this member cannot be used, and {advice}", new LogField("damage", failure.Message), new LogField("data-dir", options.DataDirectory));
        return Rethrown(failure);
    }

    /// <summary>Throws with the original stack trace. The result is only for the compiler.</summary>
    private static Exception Rethrown(Exception failure)
    {
        System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(failure);
        return failure;
    }
}
