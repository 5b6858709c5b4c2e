using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Telemetry;
using Tenet.State.Alarms;
using Tenet.State.Apply;
using Tenet.State.Auth;
using Tenet.State.Members;

namespace Tenet.Server.Apply;

/// <summary>
/// What an applied entry causes outside the state: metrics, log lines, wake-ups, alarms. Called on the apply loop; returns at once.
/// </summary>
internal sealed class ApplyEvents(LocalMember member, MemberStore members, AlarmStore alarms, AuthStore auth, CompactionAuthors compactions)
{
    private Alarm[] _alarms = [];
    private string? _clusterVersion;

    /// <summary>Raises this member's NOSPACE alarm through the log. Set once, before the first entry.</summary>
    public Func<Task> RaiseNoSpace { get; set; } = static () => Task.CompletedTask;

    /// <summary>Wakes the loop that runs compactions.</summary>
    public Action CompactionStarted { get; set; } = static () => { };

    /// <summary>The entry that opens a leader's term has been applied.</summary>
    public Action<ulong> TermOpened { get; set; } = static _ => { };

    /// <summary>Wakes the loop that maintains the versions.</summary>
    public Action VersionsDue { get; set; } = static () => { };

    /// <summary>Wakes the healing.</summary>
    public required Action AlarmsChanged { get; init; }

    /// <summary>An entry asks for permission to restart the member in this place.</summary>
    public required Action<ulong> LeaveRequested { get; init; }

    /// <summary>The member with this place and name has published itself.</summary>
    public required Action<ulong, string> Published { get; init; }

    /// <summary>Users and roles as of the last applied entry.</summary>
    public AuthView Users => auth.Current;

    /// <summary>A request has been applied.</summary>
    /// <param name="request">What was asked for.</param>
    /// <param name="outcome">The result of applying it.</param>
    /// <param name="usersBefore">Users and roles before the entry.</param>
    /// <param name="took">How long it took.</param>
    public void Applied(InternalRaftRequest request, in ApplyOutcome outcome, AuthView usersBefore, TimeSpan took)
    {
        TellHealing(request);
        if (request.Compaction is { } compaction)
            compactions.OnApplied(compaction);
        AuthLines.Applied(member.Log, request, outcome, usersBefore, auth.Current);

        // Compacted counts as success, as in etcd: it is no failure of the member.
        bool success = outcome.Error is null || outcome.Error == EtcdErrors.Compacted;
        member.Metrics.ApplyDuration.With("v3", RequestKind.Of(request), success ? "true" : "false").Observe(took.TotalSeconds);
        if (took > member.Options.WarningApplyDuration)
        {
            member.Metrics.SlowApply.Increment();
            member.Log.Warn(
                "apply request took too long",
                new LogField("took", took),
                new LogField("expected-duration", member.Options.WarningApplyDuration),
                new LogField("prefix", ""),
                new LogField("request", RequestText.Of(request)),
                new LogField("response", ResponseText(outcome)));
        }

        if (outcome.Error is { } error)
        {
            member.Log.Warn(
                "failed to apply request",
                new LogField("took", took),
                new LogField("request", RequestText.Of(request)),
                new LogField("response", ResponseText(outcome)),
                new LogField("error", error.Message));
        }
    }

    /// <summary>Handles the side effects of an applied entry.</summary>
    public void OnEffects(ApplyEffects effects)
    {
        if ((effects & ApplyEffects.CompactionStarted) != 0)
            CompactionStarted();
        if ((effects & ApplyEffects.AlarmsChanged) != 0)
        {
            ShowAlarms();
            AlarmsChanged();
        }

        if ((effects & ApplyEffects.ClusterVersionSet) != 0)
            ShowClusterVersion();
    }

    /// <summary>
    /// Answers a write that has exceeded the quota, after the alarm has been raised, so that no further write gets through in between. With
    /// upkeep, the admission keeps the next write out, and raises the alarm only if no compaction helps.
    /// </summary>
    public async Task AnswerOverQuotaAsync(PendingRequest waiter, ApplyOutcome result)
    {
        if (!member.Options.Upkeep && !alarms.IsRaised(AlarmType.Nospace))
            await RaiseNoSpace();
        waiter.Complete(result);
    }

    /// <summary>The entry that opens a leader's term has been applied.</summary>
    public void OnTermOpened(ulong term)
    {
        TermOpened(term);
        VersionsDue();
    }

    /// <summary>The membership has changed.</summary>
    /// <param name="type">The kind of change.</param>
    /// <param name="nodeId">The member that was changed.</param>
    /// <param name="before">That member before the change.</param>
    public void Reconfigured(ConfChangeType type, MemberId nodeId, State.Members.ClusterMember? before)
    {
        if (nodeId == member.MemberId)
            VersionsDue();
        State.Members.ClusterMember? changed = members.Current.Find(nodeId) ?? before;
        if (before is { IsLearner: true } && changed is { IsLearner: false } && type == ConfChangeType.AddNode)
        {
            member.Log.Info(
                "promote member",
                member.ClusterField,
                member.IdField,
                new LogField("promoted-member-id", nodeId));
            return;
        }

        (string message, string id, string urls, string learner) = type switch
        {
            ConfChangeType.RemoveNode => ("removed member", "removed-remote-peer-id", "removed-remote-peer-urls", "removed-remote-peer-is-learner"),
            ConfChangeType.UpdateNode => ("updated member", "updated-remote-peer-id", "updated-remote-peer-urls", "updated-remote-peer-is-learner"),
            _ => ("added member", "added-peer-id", "added-peer-peer-urls", "added-peer-is-learner"),
        };
        member.Log.Info(
            message,
            member.ClusterField,
            member.IdField,
            new LogField(id, nodeId),
            new LogField(urls, changed?.PeerUrls ?? []),
            new LogField(learner, changed?.IsLearner ?? false));
    }

    /// <summary>Publishes the active alarms in the metrics and in log lines.</summary>
    public void ShowAlarms()
    {
        foreach (Alarm alarm in _alarms)
            member.Metrics.Alarms.With(HexId.Text(alarm.MemberId), AlarmNames.Of(alarm.Type)).Set(0);
        _alarms = [.. alarms.All];
        foreach (Alarm alarm in _alarms)
        {
            member.Metrics.Alarms.With(HexId.Text(alarm.MemberId), AlarmNames.Of(alarm.Type)).Set(1);
            member.Log.Warn("alarm raised", new LogField("alarm", AlarmNames.Of(alarm.Type)), new LogField("from", new MemberId(alarm.MemberId)));
        }
    }

    /// <summary>Publishes the current cluster version in the metrics and in log lines.</summary>
    public void ShowClusterVersion()
    {
        if (members.Current.ClusterVersion is not { } version)
            return;
        string text = version.ToString(2);
        if (_clusterVersion == text)
            return;
        if (_clusterVersion is { } before)
            member.Metrics.ClusterVersion.With(before).Set(0);
        member.Metrics.ClusterVersion.With(text).Set(1);
        if (_clusterVersion is null)
        {
            member.Log.Info(
                "set initial cluster version",
                member.ClusterField,
                member.IdField,
                new LogField("cluster-version", text));
        }
        else
        {
            member.Log.Info(
                "updated cluster version",
                member.ClusterField,
                member.IdField,
                new LogField("from", _clusterVersion),
                new LogField("to", text));
        }

        _clusterVersion = text;
        member.Log.Info("enabled capabilities for version", new LogField("cluster-version", text));
        if (member.Options.ClusterVersion is { } wanted && version > wanted)
        {
            member.Log.Warn(
                "the cluster version is higher than --cluster-version, which does not lower it; use tenetctl downgrade enable",
                new LogField("cluster-version", text),
                new LogField("wanted-cluster-version", wanted.ToString(2)));
        }

        VersionsDue();
    }

    private void TellHealing(InternalRaftRequest request)
    {
        if (request.Alarm is { } alarm && Leaves.IsRequest(alarm))
            LeaveRequested(alarm.MemberID);
        if (request.ClusterMemberAttrSet is not { } published)
            return;
        ulong place = members.Current.Find(published.MemberID) is { } listed ? Leaves.PlaceOf(listed) : 0;
        Published(place, published.MemberAttributes?.Name ?? "");
    }

    private static string ResponseText(in ApplyOutcome outcome) => outcome.Response is { } response ? $"size:{response.CalculateSize()}" : "size:0";
}
