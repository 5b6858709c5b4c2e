using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.State.Alarms;
using Tenet.State.Mvcc;

namespace Tenet.Server.Tasks;

/// <summary>
/// As leader, compares the members' histories by their hashes: those that compactions left behind, often and at little cost, and the whole
/// history now and then. A member that differs gets a CORRUPT alarm, after which the cluster refuses requests. The healing of that member
/// takes over from there.
/// </summary>
/// <remarks>
/// A difference counts only if a second comparison finds it again. Members that do not answer, are behind, or have another compact revision
/// are skipped. The hashes come from memory, so they show what a member has applied; its scrub compares the file with that.
/// </remarks>
internal sealed class CorruptionCheck
{
    /// <summary>The number of times that a member that seems to be ahead of its leader is checked before an alarm is raised.</summary>
    private const int AheadChecks = 3;

    private readonly LocalMember _member;
    private readonly IEngineView _state;
    private readonly IHealing _healing;
    private readonly MemberData _data;
    private readonly MemberRequests _requests;
    private readonly PeerHashes _peers;
    private long _checkedRevision;

    public CorruptionCheck(LocalMember member, IEngineView state, IHealing healing, PeerQuestions questions, MemberData data, MemberRequests requests)
    {
        _member = member;
        _state = state;
        _healing = healing;
        _data = data;
        _requests = requests;
        _peers = new PeerHashes(member, state, questions, data.Members);
    }

    public IEnumerable<Chore> Chores()
    {
        MemberOptions options = _member.Options;
        if (options.CompactHashCheck && options.CompactHashCheckTime > TimeSpan.Zero)
            yield return AsLeader("compaction hash check", options.CompactHashCheckTime, CheckCompactionsAsync);
        if (options.CorruptCheckTime > TimeSpan.Zero)
            yield return AsLeader("corruption check", options.CorruptCheckTime, CheckAllAsync);
    }

    /// <summary>Compares the hashes of the newest compaction that all members have finished and that has not been compared yet.</summary>
    private async Task CheckCompactionsAsync()
    {
        HashKvResult[] hashes = [.. _data.Store.CompactionHashes.Where(hash => hash.Revision > _checkedRevision).OrderByDescending(static hash => hash.Revision)];
        if (hashes.Length == 0)
            return;
        _member.Log.Info("starting compact hash check", _member.IdField);
        _member.Log.Info("finished compaction hash check", new LogField("number-of-hashes-checked", await CheckAsync(hashes)));
    }

    /// <returns>The number of hashes checked.</returns>
    private async Task<int> CheckAsync(HashKvResult[] hashes)
    {
        for (int i = 0; i < hashes.Length; i++)
        {
            HashKvResult hash = hashes[i];
            (HashVerdict verdict, IReadOnlyList<HashAnswer> answers) = await CompareAsync(hash);
            if (verdict.Divergent.Count > 0)
            {
                await AccuseAsync("Detected compaction hash mismatch", verdict, hash);
                return i + 1;
            }

            if (verdict.Compared == answers.Count)
            {
                _checkedRevision = hash.Revision;
                _member.Log.Info(
                    "successfully checked hash on whole cluster",
                    new LogField("number-of-peers-checked", verdict.Compared),
                    new LogField("revision", hash.Revision),
                    new LogField("compactRevision", hash.CompactRevision));
                return i + 1;
            }

            _member.Log.Warn(
                "skipped revision in compaction hash check; was not able to check all peers",
                new LogField("number-of-peers-checked", verdict.Compared),
                new LogField("number-of-peers", answers.Count),
                new LogField("revision", hash.Revision),
                new LogField("compactRevision", hash.CompactRevision));
        }

        return hashes.Length;
    }

    /// <summary>Compares the whole history up to this member's newest revision.</summary>
    private async Task CheckAllAsync()
    {
        await _requests.Reads.WaitAsync(_member.StoppingToken);
        if (_data.Store.HashFromMemory(0).Response is not { } own)
            return;
        (HashVerdict verdict, IReadOnlyList<HashAnswer> answers) = await CompareAsync(own);
        if (verdict.Divergent.Count > 0)
            await AccuseAsync("found hash mismatch", verdict, own);
        foreach (HashAnswer answer in answers)
        {
            if (await IsAheadAsync(answer))
                await AccuseAsync("revision from follower must be less than or equal to leader's", new HashVerdict(0, 0, [answer.Member.Id]), own);
        }

        _member.Log.Info("finished peer corruption check", new LogField("number-of-peers-checked", answers.Count(static answer => answer.Hash is not null)));
    }

    private Chore AsLeader(string name, TimeSpan interval, Func<Task> check) =>
        new(name, () => interval, () => MayAccuse() ? check() : Task.CompletedTask) { FirstPause = interval, FailureLine = "failed to check hash KV" };

    /// <summary>A member whose own state may be wrong accuses nobody.</summary>
    private bool MayAccuse() => _state.IsLeader && _healing.Serves && _data.Members.Current.Members.Count > 1;

    /// <summary>Compares twice if there is a difference.</summary>
    private async Task<(HashVerdict Verdict, IReadOnlyList<HashAnswer> Answers)> CompareAsync(HashKvResult own)
    {
        IReadOnlyList<HashAnswer> answers = await _peers.AskAsync(own, _member.StoppingToken);
        HashVerdict verdict = HashVerdict.Of(_member.MemberId, own, answers);
        if (verdict.Divergent.Count == 0)
            return (verdict, answers);
        answers = await _peers.AskAsync(own, _member.StoppingToken);
        return (HashVerdict.Of(_member.MemberId, own, answers), answers);
    }

    /// <summary>
    /// True if a follower has revisions, or a compaction, that the cluster has not committed. A correct follower reports only committed state, so the
    /// leader has that state too once it has applied everything that was committed by then.
    /// </summary>
    private async Task<bool> IsAheadAsync(HashAnswer answer)
    {
        if (answer.Hash is not { } hash)
            return false;
        for (int check = 0; check < AheadChecks; check++)
        {
            if (hash.Revision <= _data.Store.CurrentRevision && hash.CompactRevision <= _data.Store.CompactRevision)
                return false;
            await Task.Delay(_member.Options.ElectionTimeout, _member.Clock, _member.StoppingToken);
            await _requests.Reads.WaitAsync(_member.StoppingToken);
            (await _requests.Applied.WaitCommittedAsync(_member.StoppingToken)).ThrowIfRefused();
        }

        return _state.IsLeader && (hash.Revision > _data.Store.CurrentRevision || hash.CompactRevision > _data.Store.CompactRevision);
    }

    private async Task AccuseAsync(string line, HashVerdict verdict, HashKvResult own)
    {
        foreach (ulong id in verdict.Divergent)
        {
            _member.Log.Error(
                line,
                new LogField("leader-id", _member.MemberId),
                new LogField("leader-revision", own.Revision),
                new LogField("leader-compact-revision", own.CompactRevision),
                new LogField("leader-hash", own.Hash),
                new LogField("peer-ids", HexId.Text(id)),
                new LogField("quorum-exist", id != 0));
            if (id == 0)
                _member.Log.Error(HashVerdict.NoMajorityAdvice);
            if (_data.Alarms.All.Contains(new Alarm(id, AlarmType.Corrupt)))
                continue;
            AlarmRequest alarm = new() { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = id, Alarm = AlarmType.Corrupt };
            await _requests.ReplicateAsync("Alarm", new InternalRaftRequest { Alarm = alarm }, null);
        }
    }
}
