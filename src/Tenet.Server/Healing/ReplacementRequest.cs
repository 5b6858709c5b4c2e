using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Server.Peers;
using Tenet.Server.Startup;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>
/// Asks the other members for a new ID in place of one that has forgotten something (docs/adr/0014). One attempt is one start. It changes nothing in
/// the data directory but the report.
/// </summary>
internal sealed class ReplacementRequest(MemberOptions options, MemberEnvironment environment)
{
    public const string NoMajorityAdvice =
        "the other members are no majority without it, so they cannot replace it: start one of them with --force-new-cluster, add this one again, and start it with an empty data directory";

    /// <summary>The maximum time between two starts of a member that waits.</summary>
    private static readonly TimeSpan SeenMax = TimeSpan.FromSeconds(90);

    private readonly PeerQuestions _questions = new(environment);
    private readonly DamagedCopies _copies = new(options, environment);

    /// <summary>True if no peer could send its database on request, but one can replace this member.</summary>
    public static bool IsTheOnlyWay(PeerSurvey survey) =>
        survey.Standings.Any(static peer => peer.Kind == PeerKind.OlderTenet) && survey.Standings.All(static peer => peer.Kind != PeerKind.Tenet);

    /// <summary>False if the other voters could not replace a member even if all of them ran. True if it is not among these members.</summary>
    public static bool HasMajorityWithout(IReadOnlyList<ClusterMember> members, ulong id) =>
        !members.Any(member => member.Id == id && !member.IsLearner) || members.Count(static member => !member.IsLearner) > 2;

    /// <summary>True if some peer knows of enough voters, counting one that an unfinished replacement will add.</summary>
    public static bool HasMajorityWithout(PeerSurvey survey, ulong id) =>
        survey.Standings.Any(peer => peer.Members.Count > 0 && HasMajorityWithout(peer.Awaited is { } awaited ? [.. peer.Members, awaited] : peer.Members, id));

    /// <summary>The commands that replace a member by hand.</summary>
    public static string ByHand(MemberOptions options, ulong id) =>
        $"Run 'etcdctl member remove {(id != 0 ? new MemberId(id).ToString() : "<id>")}' and 'etcdctl member add {options.Name} --peer-urls={string.Join(',', options.AdvertisePeerUrls)}', "
        + (id != 0 ? "then start this member again" : $"then delete {options.DataDirectory} and start it with --initial-cluster-state existing");

    /// <summary>Makes one attempt.</summary>
    /// <returns>The new ID and its peers.</returns>
    /// <exception cref="MemberStartException">The others cannot replace this member, or not now.</exception>
    public async Task<ClusterStart> RunAsync(DamageReport report)
    {
        report = See(report);

        // The peer that is asked calls back, to see that this process has the member's peer URLs.
        ulong process = Math.Max(1, environment.Random.NextUInt64());
        environment.Peers.Announce(new PeerStanding { Kind = PeerKind.Tenet, Process = process, IsDamaged = true });
        SurveyQuestion question = new(report.PeerUrls.Union(PeerSurvey.ConfiguredUrls(options)), report.ClusterId, report.State, 2 * options.ElectionTimeout);
        PeerSurvey all = await PeerSurvey.TakeAsync(options, _questions, question, environment.StartCancellation);
        PeerSurvey survey = new([.. all.Answers.Where(static answer => answer.Standing.Members.Count > 0)]);
        ClusterMember[] places = [.. Succession.ListedOrAwaited(survey).Where(listed => IsThis(listed, report))];
        RequireReady(report, survey, places);

        // The ID of an empty member is not sent: it came from the peers' member lists, which may be outdated.
        LostMember lost = new(report.IsEmpty ? 0 : report.MemberId, report.ClusterId, places.FirstOrDefault()?.PeerUrls ?? options.AdvertisePeerUrls, WasAsked: false)
        {
            IsEmpty = report.IsEmpty,
            Process = process,
        };
        ClusterStart start = await AskAsync(lost, report, survey);
        environment.Log.Warn(
            "the other members have replaced this one; it starts empty and gets its data from them",
            new LogField("replaced-member-id", new MemberId(report.MemberId)),
            new LogField("local-member-id", start.MemberId),
            new LogField("damage", report.Damage));
        return start;
    }

    private bool IsThis(ClusterMember listed, DamageReport report) =>
        PeerSurvey.IsAtOwnUrls(listed, options) || (report.MemberId != 0 && Succession.After(report.MemberId).Prepend(report.MemberId).Contains(listed.Id));

    /// <summary>The checks that must hold before anything is removed.</summary>
    /// <param name="report">The damage.</param>
    /// <param name="survey">What the peers say.</param>
    /// <param name="places">The members that they list in this one's place.</param>
    private void RequireReady(DamageReport report, PeerSurvey survey, ClusterMember[] places)
    {
        bool isAwaited = places.Length > 0 && places.All(place => place.Id != report.MemberId && place.Name.Length == 0);
        TimeSpan left = environment.MountTimeout - (report.SeenAt - report.FoundAt);
        if (report.IsEmpty && !isAwaited && left > TimeSpan.Zero)
            throw Waits(report, HealingState.WaitingForDisk, $"if its disk is not mounted within {Math.Ceiling(left.TotalSeconds):F0} seconds, the other members replace this one");
        if (survey.Answers.Count == 0)
            throw Waits(report, HealingState.WaitingForReplacement, $"no other member answers. If the whole cluster is to begin anew, delete {options.DataDirectory}");
        if (!HasMajorityWithout(survey, report.MemberId))
            throw WithoutMajority(report, survey);
        if (OtherHistory.IsIn(survey, Lineage.Read(environment.Files, options.MemberDirectory)))
            throw Waits(report, HealingState.NeedsOperator, OtherHistory.Advice(options));
        if (_copies.LimitAdvice() is { } limit)
            throw Ends(report, limit);
        if (_copies.SpaceAdvice(Math.Max(survey.Standings.Max(static peer => peer.DatabaseBytes), OwnDatabaseBytes(survey)), logSegments: 2) is { } space)
            throw Waits(report, HealingState.NeedsOperator, space);
    }

    /// <summary>The peers that have answered may lag, and not know yet of a voter that is silent.</summary>
    private MemberStartException WithoutMajority(DamageReport report, PeerSurvey survey) =>
        report.PeerUrls.Except(survey.Answers.Select(static answer => answer.Url)).FirstOrDefault() is { } silent
            ? Waits(report, HealingState.WaitingForReplacement, $"this member waits for {silent}, which does not answer. If that is no member: {NoMajorityAdvice}")
            : Ends(report, NoMajorityAdvice);

    /// <summary>The size of the damaged database, as an estimate if no peer says how large its own is.</summary>
    private long OwnDatabaseBytes(PeerSurvey survey)
    {
        if (survey.Standings.Any(static peer => peer.Kind == PeerKind.Tenet) || !environment.Files.FileExists(options.BackendPath))
            return 0;
        using Foundation.Files.IFile database = environment.Files.Open(options.BackendPath, Foundation.Files.FileOpenMode.Existing, FileAccess.Read);
        return database.Length;
    }

    private async Task<ClusterStart> AskAsync(LostMember lost, DamageReport report, PeerSurvey survey)
    {
        // An older version replaces without a record and without comparing databases, so it is asked only if there is no other.
        PeerKind best = survey.Standings.Max(static peer => peer.Kind);
        List<Exception> failures = [];
        foreach ((string url, PeerStanding peer) in survey.Answers.Where(answer => answer.Standing.Kind == best))
        {
            try
            {
                TimeSpan timeout = 3 * options.RequestTimeout + (peer.DatabaseBytes >> 30) * Witnesses.HashTimeout;
                PeerReplacement place = await _questions.AskAsync(url, timeout, (client, address, token) => client.ReplaceAsync(address, lost, token), environment.StartCancellation);
                return Start(place.MemberId, place.ClusterId, place.Members) with { IsConfirmed = true, History = peer.History };
            }
            catch (RefusalException taken) when (taken.Error.Code == StatusCode.AlreadyExists)
            {
                throw Ends(report, $"{taken.Message}. Stop this process, or give it a name and peer URLs of its own");
            }
            catch (Exception failure) when (failure is PeerRequestException or RefusalException or NotSupportedException)
            {
                failures.Add(failure);
                environment.Log.Warn("a member did not replace this one", new LogField("address", url), new LogField("error", failure.Message));
            }
        }

        return AddedByHand(report, survey, failures) ?? throw Refused(report, survey, failures);
    }

    /// <summary>Members of etcd cannot replace this one, but an operator may have added its successor.</summary>
    private ClusterStart? AddedByHand(DamageReport report, PeerSurvey survey, List<Exception> failures)
    {
        // Without the old ID, a member without a name could be this same member, which may have voted since it was added.
        if (report.MemberId == 0 || !failures.TrueForAll(static failure => failure is NotSupportedException))
            return null;
        ClusterMember? successor = survey.Listed.FirstOrDefault(listed => listed.Name.Length == 0 && listed.Id != report.MemberId && IsThis(listed, report));
        PeerStanding? peer = survey.Standings.FirstOrDefault(standing => standing.Members.Contains(successor));
        return peer is null ? null : Start(successor!.Id, peer.ClusterId, peer.Members);
    }

    private MemberStartException Refused(DamageReport report, PeerSurvey survey, List<Exception> failures)
    {
        static bool IsUnknownId(Exception failure) => failure is RefusalException refusal && refusal.Error == EtcdErrors.MemberNotFound;
        if (failures.TrueForAll(static failure => failure is NotSupportedException))
            return BesideEtcd(report, survey);
        if (failures.Find(static failure => !IsUnknownId(failure)) is { } other)
            return Waits(report, HealingState.WaitingForReplacement, $"this member waits until the others replace it: {other.Message}");

        // An empty directory has nothing to report: its next start is like any other.
        if (report.IsEmpty && report.ShortUpTo is null)
            _copies.DeleteReport();
        return new MemberStartException(MemberRemovedException.Line);
    }

    /// <summary>Only members of etcd have answered. One that has not may be able to replace this member when it is back.</summary>
    private MemberStartException BesideEtcd(DamageReport report, PeerSurvey survey)
    {
        string advice = $"members of etcd cannot replace this one by themselves. {ByHand(options, report.MemberId)}";
        ClusterMember? silent = survey.Listed.FirstOrDefault(listed => listed.Name.Length > 0 && !IsThis(listed, report) && survey.Of(listed) is null);
        return silent is null
            ? Ends(report, advice)
            : Waits(report, HealingState.WaitingForReplacement, $"this member waits for {silent.Name}, which does not answer. If that is etcd too: {advice}");
    }

    private static ClusterStart Start(ulong id, ulong clusterId, IReadOnlyList<ClusterMember> members) =>
        new(new MemberId(id), clusterId, [], [.. members.Where(member => member.Id != id)]);

    /// <summary>Updates the time when the report was last seen. After a long gap, the wait for the disk to be mounted starts again.</summary>
    private DamageReport See(DamageReport report)
    {
        DateTimeOffset now = environment.Clock.GetUtcNow();
        bool beginsAgain = report.IsEmpty && ((now - report.SeenAt).Duration() > SeenMax || now < report.FoundAt);
        report = report with { FoundAt = beginsAgain ? now : report.FoundAt, SeenAt = now };
        report.Write(environment.Files, options.DataDirectory);
        return report;
    }

    private MemberStartException Waits(DamageReport report, HealingState state, string next) => new(Tell(report, state, next)) { HealsOnNextStart = true };

    private MemberStartException Ends(DamageReport report, string advice) => new(Tell(report, HealingState.NeedsOperator, advice));

    private string Tell(DamageReport report, HealingState state, string next)
    {
        (report with { State = state, Next = next }).Write(environment.Files, options.DataDirectory);
        return $"{report.Damage}; {next}";
    }
}
