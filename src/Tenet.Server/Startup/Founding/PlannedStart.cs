using Tenet.Archive;
using Tenet.Foundation.Logging;
using Tenet.Server.Peers;
using Tenet.Server.Plans;

namespace Tenet.Server.Startup;

/// <summary>The start of a member that has a plan and no usable data. It gathers the facts, and does what <see cref="FoundingDecision"/> says.</summary>
internal sealed class PlannedStart(MemberOptions options, MemberEnvironment environment, IPlanSource source)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>After the archive was listed, which may be slow and cost money.</summary>
    private static readonly TimeSpan LongPause = TimeSpan.FromSeconds(5);

    private readonly FoundingFiles _files = new(options, environment);
    private readonly CancellationToken _cancellation = environment.StartCancellation;
    private TimeSpan _pause;
    private string? _reason;

    /// <summary>Puts the plan's members in the place of the initial cluster, so that the healing knows whom to ask.</summary>
    public async Task<MemberOptions> OptionsAsync()
    {
        if (_files.Token is { } token)
            return _files.Alone(token);
        IEnumerable<PlannedMember> planned = (await source.TryReadAsync(environment.Clock, _cancellation))?.Members ?? [];
        return options with { InitialCluster = [.. planned.Select(static each => new InitialMember(each.Name, [each.PeerUrl]))], InitialClusterState = InitialClusterState.Existing };
    }

    /// <summary>Waits until this member has a cluster. Meanwhile it answers its peers.</summary>
    /// <param name="removedId">The ID of the data in the directory, which the cluster has removed; null if there is no log.</param>
    public async Task<Placement> RunAsync(ulong? removedId)
    {
        bool hasRemains = removedId is not null || _files.HasDatabase;
        environment.Peers.Announce(new PeerStanding { Kind = PeerKind.Tenet, IsDamaged = true, SeeksPlace = true, IsEmpty = !hasRemains, IsStandby = options.IsStandby });
        while (true)
        {
            _pause = Pause;
            try
            {
                Placement found = await TryAsync(hasRemains, removedId ?? 0);
                if (found is not Placement.Wait wait)
                    return found;
                Say(wait.Reason);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                // The plan, the archive or the disk may work again, and peers need this member's answers meanwhile.
                Say(failure.Message);
            }

            await Task.Delay(_pause, environment.Clock, _cancellation);
        }
    }

    /// <summary>One attempt of <see cref="RunAsync"/>.</summary>
    /// <exception cref="IOException">The plan cannot be read, or a founding or a restore has failed.</exception>
    private async Task<Placement> TryAsync(bool hasRemains, ulong removedId)
    {
        ClusterPlan plan = await source.ReadAsync(_cancellation);
        SurveyQuestion question = new(plan.Members.Select(static planned => planned.PeerUrl).Union(plan.SurplusUrls), ClusterId: 0, HealingState.Healthy, 2 * options.ElectionTimeout);
        PeerSurvey peers = await PeerSurvey.TakeAsync(options, environment.Questions, question, _cancellation);
        return await TakeAsync(new FoundingFacts(plan, options.AdvertisePeerUrls, peers) { HasRemains = hasRemains, RemovedId = removedId, AdviceAfterLoss = source.AdviceAfterLoss });
    }

    private async Task<Placement> TakeAsync(FoundingFacts facts)
    {
        FoundingStep step = FoundingDecision.Of(facts);
        if (facts.HasRemains && step is FoundingStep.Join or FoundingStep.Heal)
            _files.SetAsideRemains();
        return step switch
        {
            FoundingStep.Join join => new Placement.NewLog(ClusterStart.Joining(join.Place.Id, join.Cluster.ClusterId, join.Cluster.Members)),
            FoundingStep.Heal heal => Placement.HasRun.As(heal.Place, new PeerMembership(heal.Cluster.ClusterId, heal.Cluster.Members), []),
            FoundingStep.ReadPast => await TakeAsync(facts with { Past = await ReadPastAsync() }),
            FoundingStep.Restore restore => await FoundAsync(restore.Request),
            FoundingStep.Found => await FoundAsync(null),
            _ => new Placement.Wait(((FoundingStep.Wait)step).Reason),
        };
    }

    /// <summary>The mark is durable before there is any data, so a cluster that has served is always marked.</summary>
    private async Task<Placement> FoundAsync(RestoreRequest? request)
    {
        MemberOptions alone = _files.Alone(_files.Begin());
        ClusterStart start = ClusterFounding.FromOptions(alone)!;
        Task MarkAsync() => source.WriteMarkAsync(new FoundingMark(start.ClusterId, alone.InitialClusterToken + (request is null ? "" : FoundingFiles.RestoreSuffix)), _cancellation);
        if (request is null)
        {
            await MarkAsync();
            environment.Log.Info("no member, archive or mark has a cluster; this member founds one");
            return new Placement.NewLog(start);
        }

        environment.Waits?.Invoke("this member restores the cluster");
        await _files.RestoreAsync(request, alone, MarkAsync);
        return new Placement.Restored();
    }

    private async Task<PastClusters> ReadPastAsync()
    {
        _pause = LongPause;
        string what = "the mark of its founding";
        try
        {
            FoundingMark? mark = await source.ReadMarkAsync(_cancellation);
            what = "the archive";
            return new PastClusters { Marked = mark?.ClusterId ?? 0, Origin = OriginOf(mark), Archived = ArchivedClusters() };
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return new PastClusters { Unknown = $"{what} cannot be read: {failure.Message}" };
        }
    }

    private MarkOrigin OriginOf(FoundingMark? mark) => _files.Token switch
    {
        { } token when mark?.Token == token => MarkOrigin.OwnFounding,
        { } token when mark?.Token == token + FoundingFiles.RestoreSuffix => MarkOrigin.OwnRestore,
        _ => MarkOrigin.Other,
    };

    private string[] ArchivedClusters()
    {
        if (environment.OpenArchive(options) is not { } archive)
            return [];
        Timelines timelines = Timelines.Read(archive, _cancellation);
        IReadOnlyList<Timeline> living = timelines.Living() is { Count: > 0 } some ? some : timelines.All;
        return timelines.Newest() is { } newest ? [newest.Cluster] : [.. living.Select(static timeline => timeline.Cluster)];
    }

    private void Say(string reason)
    {
        environment.Waits?.Invoke(reason);
        if (reason != _reason)
            environment.Log.Warn("this member has no data, and waits", new LogField("reason", reason));
        _reason = reason;
    }
}
