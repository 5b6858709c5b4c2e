using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Membershippb;
using Tenet.Protocol.Versions;
using Tenet.Server.Apply;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.Server.Threads;
using Tenet.State.Apply;
using Tenet.State.Members;
using DowngradeInfo = Tenet.State.Members.DowngradeInfo;

namespace Tenet.Server.Tasks;

/// <summary>
/// Tells the cluster this member's name and client URLs, and as leader decides the cluster version and ends downgrades that are complete
/// (docs/spec/consensus.md, 6.7 and 7). What it decides is in <see cref="ClusterVersions"/>.
/// </summary>
internal sealed class VersionLoop : ITurn
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly LocalMember _member;
    private readonly IHealing _healing;
    private readonly MemberOptions _options;
    private readonly IEngineView _state;
    private readonly MemberStore _members;
    private readonly StorageMigration _storage;
    private readonly VersionSurvey _survey;
    private readonly IPeerTransport _peers;
    private readonly Proposals _requests;
    private readonly WakeSignal _signal;
    private readonly long _interval;
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task<ApplyOutcome>? _publishing;
    private Task<ApplyOutcome>? _deciding;
    private Version? _decided;
    private Task<IReadOnlyList<Version>?>? _asking;
    private bool _published;
    private int _woken;
    private int _surveyDue;
    private long _publishAgainAt = long.MinValue;
    private long _nextAt;
    private long _nextDowngradeCheckAt;

    public VersionLoop(
        LocalMember member,
        IEngineView state,
        IHealing healing,
        IFileSystem files,
        IPeerTransport peers,
        PeerQuestions questions,
        MemberStore members,
        StorageVersions storage,
        Proposals requests,
        ApplyInbox apply,
        WakeSignal signal)
    {
        _member = member;
        _healing = healing;
        _options = member.Options;
        _state = state;
        _members = members;
        _storage = new StorageMigration(member.Options, member.Log, files, members, storage, apply);
        _survey = new VersionSurvey(member, questions, members);
        _peers = peers;
        _requests = requests;
        _signal = signal;
        _interval = _member.Clock.TimestampsOf(Interval);
        _nextAt = member.Clock.GetTimestamp();
    }

    public string Name => "versions";

    public long WakeAt => !_published && _publishing is null && _publishAgainAt < _nextAt && _publishAgainAt != long.MinValue ? _publishAgainAt : _nextAt;

    /// <summary>Completes when the member is known to its cluster and the cluster knows its version.</summary>
    public Task Ready => _ready.Task;

    /// <summary>Called when there may be something to do: a leader is known, a term has begun, a version was set, or this member was added.</summary>
    public void Wake()
    {
        Interlocked.Exchange(ref _surveyDue, 1);
        WakeOnly();
    }

    public bool RunTurn()
    {
        bool worked = TakeResults();
        long now = _member.Clock.GetTimestamp();
        bool due = now >= _nextAt;
        if (Interlocked.Exchange(ref _woken, 0) == 0 && !due && !worked && now < WakeAt)
            return false;
        bool surveyDue = Interlocked.Exchange(ref _surveyDue, 0) == 1 || due;
        if (due)
            _nextAt = now + _interval;
        RefuseOldPeers();
        Publish(now);
        if (surveyDue)
            Ask();
        if (surveyDue)
            _storage.Check();
        if (_published && _members.Current.ClusterVersion is not null)
            _ready.TrySetResult();
        return true;
    }

    private void WakeOnly()
    {
        Interlocked.Exchange(ref _woken, 1);
        _signal.Set();
    }

    private bool TakeResults()
    {
        bool worked = false;
        if (_publishing is { IsCompleted: true } publishing)
        {
            _publishing = null;
            worked = true;
            OnPublished(publishing.GetAwaiter().GetResult());
        }

        if (_asking is { IsCompleted: true } asking)
        {
            _asking = null;
            worked = true;
            if (!asking.IsCanceled && !_state.Stopping)
                OnAnswered(asking.GetAwaiter().GetResult());
        }

        if (_deciding is { IsCompleted: true } deciding)
        {
            _deciding = null;
            worked = true;
            if (deciding.GetAwaiter().GetResult().Error is { } error)
                _member.Log.Warn("failed to update cluster version", new LogField("error", error.Message));
            else if (_decided is { } version)
                _member.Log.Info("cluster version is updated", new LogField("cluster-version", version.ToString(2)));
            _decided = null;
        }

        return worked;
    }

    /// <summary>
    /// Stops a member that meets an old etcd after its start, and before its first proposal: a leader of etcd would pass that on. A member that serves
    /// goes on, and its transport keeps the old one out.
    /// </summary>
    private void RefuseOldPeers()
    {
        ClusterView cluster = _members.Current;
        if (_published || _publishing is not null || !ClusterVersions.MayHaveOldMembers(cluster.ClusterVersion))
            return;
        foreach (ClusterMember other in cluster.Members)
        {
            if (_peers.VersionOf(other.Id) is { } version && OldestEtcd.IsOlder(version))
                throw ClusterVersions.Beside(other, version);
        }
    }

    /// <summary>Publishes this member's name and client URLs, retrying until it succeeds. Clients of other members learn of it this way.</summary>
    private void Publish(long now)
    {
        if (_published || _publishing is not null || now < _publishAgainAt || _state.Lead == 0 || _members.Current.Find(_member.MemberId) is null)
            return;

        // A published name tells the cluster that this ID has run. The log must show that first, or a power cut would look like a lost disk.
        if (_state.AppliedIndex <= _healing.Log.BlankIndex || !_healing.Serves)
            return;
        _publishing = Submit(new InternalRaftRequest
        {
            ClusterMemberAttrSet = new ClusterMemberAttrSetRequest
            {
                MemberID = _member.MemberId,
                MemberAttributes = new Attributes { Name = _options.Name, ClientUrls = { _options.AdvertiseClientUrls } },
            },
        });
    }

    private void OnPublished(ApplyOutcome result)
    {
        if (result.Error is { } error)
        {
            _publishAgainAt = _member.Clock.GetTimestamp() + _member.Clock.TimestampsOf(RetryInterval);
            _member.Log.Warn(
                "failed to publish local member to cluster through raft",
                _member.IdField,
                new LogField("local-member-attributes", AttributesText()),
                new LogField("publish-timeout", _options.RequestTimeout),
                new LogField("error", error.Message));
            return;
        }

        _published = true;
        _member.Log.Info(
            "published local member to cluster through raft",
            _member.IdField,
            new LogField("local-member-attributes", AttributesText()),
            _member.ClusterField,
            new LogField("publish-timeout", _options.RequestTimeout));
    }

    private string AttributesText() => $"{{Name:{_options.Name} ClientURLs:[{string.Join(' ', _options.AdvertiseClientUrls)}]}}";

    /// <summary>Asks the members for their versions if the answers could change anything.</summary>
    private void Ask()
    {
        if (!_state.IsLeader || _asking is not null || _deciding is not null || !ClusterVersions.MayChange(_members.Current, _options.ClusterVersion))
            return;
        _asking = _survey.AskAsync(_member.StoppingToken);
        _asking.GetAwaiter().UnsafeOnCompleted(WakeOnly);
    }

    private void OnAnswered(IReadOnlyList<Version>? versions)
    {
        ClusterView cluster = _members.Current;
        if (!_state.IsLeader || _deciding is not null)
            return;
        if (ClusterVersions.Decide(cluster, versions?.Min(), _options.ClusterVersion) is { } decided)
            Decide(cluster.ClusterVersion, decided);
        else if (versions is not null && cluster.Downgrade.Enabled)
            EndDowngrade(cluster.Downgrade, versions);
    }

    private void Decide(Version? inForce, Version decided)
    {
        if (inForce is null)
        {
            _member.Log.Info("setting up initial cluster version using v3 API", new LogField("cluster-version", decided.ToString(2)));
        }
        else
        {
            _member.Log.Info(
                "updating cluster version using v3 API",
                new LogField("from", inForce.ToString(2)),
                new LogField("to", decided.ToString(2)));
        }

        _decided = decided;
        _deciding = Submit(new InternalRaftRequest { ClusterVersionSet = new ClusterVersionSetRequest { Ver = decided.ToString(3) } }, _state.Term);
    }

    /// <summary>A downgrade is over when every member announces the target version.</summary>
    private void EndDowngrade(DowngradeInfo downgrade, IReadOnlyList<Version> versions)
    {
        long now = _member.Clock.GetTimestamp();
        if (_options.DowngradeCheckTime <= TimeSpan.Zero || now < _nextDowngradeCheckAt)
            return;
        _nextDowngradeCheckAt = now + _member.Clock.TimestampsOf(_options.DowngradeCheckTime);
        Version? target = ClusterVersions.Parse(downgrade.TargetVersion);
        if (versions.Any(version => ClusterVersions.Minor(version) != target))
            return;
        _member.Log.Info("the cluster has been downgraded", new LogField("cluster-version", downgrade.TargetVersion));
        _deciding = Submit(new InternalRaftRequest { DowngradeInfoSet = new DowngradeInfoSetRequest { Enabled = false } }, _state.Term);
    }

    /// <summary>Proposes a request; its result wakes this loop. A leader's decision has its term, so that it never follows that of a successor.</summary>
    private Task<ApplyOutcome> Submit(InternalRaftRequest request, ulong? leaderTerm = null)
    {
        Task<ApplyOutcome> task = _requests.SubmitAsync(request, leaderTerm).AsTask();
        task.GetAwaiter().UnsafeOnCompleted(WakeOnly);
        return task;
    }
}
