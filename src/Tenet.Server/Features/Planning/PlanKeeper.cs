using Tenet.Foundation.Logging;
using Tenet.Server.Apply;
using Tenet.Server.Findings;
using Tenet.Server.Messages;
using Tenet.Server.Plans;
using Tenet.Server.Requests;
using Tenet.Server.Startup;
using Tenet.State.Members;

namespace Tenet.Server.Features.Planning;

/// <summary>What a running member does for its plan (docs/spec/founding.md). While the plan cannot be read, it changes nothing.</summary>
internal sealed class PlanKeeper(
    LocalMember member,
    MemberEnvironment environment,
    IEngineView state,
    IHealing healing,
    MemberData data,
    MembershipKeeper membership,
    UserKeeper users,
    Probes probes,
    TaskFailures failures)
{
    private const string Steps = "steps of the plan";
    private const string NotAsPlanned = "the cluster is not as planned yet";

    /// <summary>How long a stop waits for a shrinking cluster. It is less than the minute that a pod gets to end.</summary>
    private static readonly TimeSpan ShrinkingMax = TimeSpan.FromSeconds(40);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly IPlanSource _source = environment.Plan!;
    private readonly TaskCompletionSource _ready = new(environment.Completions.Options);
    private readonly Dictionary<string, string?> _problems = [];
    private volatile string _unready = "this member does not serve yet";
    private ClusterView? _membersAtRun;
    private Exception? _failureInRun;
    private bool _isMarked;

    /// <summary>Completes when clients may be served.</summary>
    public Task Ready => _ready.Task;

    /// <summary>The check of <c>/readyz</c>: null if the next member may be restarted.</summary>
    public string? ReadinessProblem() => Ready.IsCompleted ? probes.Reachable() : _unready;

    /// <summary>One change of the membership is often followed by another.</summary>
    public TimeSpan NextInterval() => ReferenceEquals(_membersAtRun, data.Members.Current) ? Interval : member.Options.HeartbeatInterval;

    /// <summary>The first run waits until the member has its quorum.</summary>
    public async Task RunAsync(Task published)
    {
        if (_membersAtRun is null)
        {
            await published;
            await _source.BeforeServingAsync();
        }

        _membersAtRun = data.Members.Current;
        _failureInRun = null;
        if (!Ready.IsCompleted && !state.Stopping)
            _unready = await TryAsync("start", BecomeReadyAsync) ?? _unready;
        if (Ready.IsCompleted && state.IsLeader && healing.Serves)
            await TryAsync("plan", LeadAsync);
        if (_failureInRun is null)
            failures.Clear(Steps);
        else
            failures.Note(Steps, NotAsPlanned, _failureInRun);
    }

    /// <summary>
    /// Delays a stop while the cluster has more voters than it should. Kubernetes stops all of those at once, and their votes are needed to remove them.
    /// </summary>
    public async Task AwaitShrinkingAsync()
    {
        long startedAt = member.Clock.GetTimestamp();
        if (state.Stopping || await _source.TryReadAsync(member.Clock, member.StoppingToken) is not { } plan)
            return;
        bool IsShrinking() => data.Members.Current.Members.Any(listed => !listed.IsLearner && plan.IsSurplus(listed));
        while (!state.Stopping && IsShrinking() && member.Clock.GetElapsedTime(startedAt) < ShrinkingMax)
            await Task.Delay(member.Options.HeartbeatInterval, member.Clock, CancellationToken.None);
    }

    /// <summary>Any member turns authentication on, because the leader may be one without a plan.</summary>
    private async Task<string?> BecomeReadyAsync()
    {
        if (_source.RequiresAuthentication && !data.Auth.Current.Enabled)
        {
            // A member that runs on its log alone does not know the users.
            if (!healing.Serves)
                return healing.Refusal.Message;
            await users.KeepAsync((await _source.ReadAsync(member.StoppingToken)).Users ?? []);
        }

        new FoundingFiles(member.Options, environment).Finish();
        _ready.TrySetResult();
        return null;
    }

    private async Task<string?> LeadAsync()
    {
        ClusterPlan plan = await _source.ReadAsync(member.StoppingToken);
        await TryAsync("members", () => membership.StepAsync(plan));
        if (plan.Users is { } planned)
            await TryAsync("users", () => users.KeepAsync(planned));

        // A cluster that was founded without a plan, or restored by hand, has no mark of its own.
        if (!_isMarked && (await _source.ReadMarkAsync(member.StoppingToken))?.ClusterId != member.ClusterId)
            await _source.WriteMarkAsync(new FoundingMark(member.ClusterId, ""), member.StoppingToken);
        _isMarked = true;
        return null;
    }

    /// <summary>Logs a problem once, however long it lasts.</summary>
    private async Task<string?> TryAsync(string part, Func<Task<string?>> step)
    {
        string? problem;
        try
        {
            problem = await step();
        }
        catch (Exception failure)
        {
            // All exceptions: the plan comes from outside, and is no reason to stop serving. Nor does one failing part slow down the others.
            _failureInRun = failure;
            problem = failure.Message;
        }

        if (problem is not null && problem != _problems.GetValueOrDefault(part) && !state.Stopping)
            member.Log.Warn(NotAsPlanned, new("part", part), new LogField("reason", problem));
        return _problems[part] = problem;
    }
}
