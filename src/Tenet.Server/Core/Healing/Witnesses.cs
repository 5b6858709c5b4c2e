using Tenet.Protocol.Errors;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.Server.Tasks;
using Tenet.Server.Threads;
using Tenet.State.Members;
using Tenet.State.Mvcc;

namespace Tenet.Server.Healing;

/// <summary>Asks the other members of a running member for their standings and their hashes.</summary>
internal sealed class Witnesses(
    LocalMember member,
    IEngineView state,
    HealingStatus healing,
    IPeerTransport peers,
    PeerQuestions questions,
    Completions completions,
    MemberData data,
    MemberRequests requests)
{
    /// <summary>The time that a peer gets to hash its whole database.</summary>
    public static readonly TimeSpan HashTimeout = TimeSpan.FromMinutes(2);

    /// <summary>How often a peer is asked that has not reached the revision yet.</summary>
    private const int AttemptsMax = 5;

    private readonly PeerHashes _hashes = new(member, state, questions, data.Members);

    public IReadOnlyList<ClusterMember> Others => [.. data.Members.Current.Members.Where(other => other.Id != member.MemberId)];

    public bool HasOthers => data.Members.Current.Members.Count > 1;

    /// <summary>True if the start could not compare its hash with that of every peer.</summary>
    public bool OwesComparison { get; set; }

    /// <summary>The member's data is proven wrong. It votes, and gets a new database.</summary>
    public void StopServing(string damage)
    {
        healing.Database.IsTrusted = false;
        healing.Database.ReportDamage(damage);
    }

    public bool IsConnected(ClusterMember other) => peers.ConnectedSince(other.Id) is not null;

    /// <summary>True also if only one of the two can dial the other, which is enough for Raft.</summary>
    public bool HasStream(ClusterMember other) => IsConnected(other) || peers.IsOneWay(other.Id);

    /// <summary>Asks the connected members for their standings, and tells them this member's state.</summary>
    public Task<PeerSurvey> SurveyAsync() => SurveyAsync(Others.Where(IsConnected));

    /// <summary>Asks these members for their standings, and tells them this member's state.</summary>
    public Task<PeerSurvey> SurveyAsync(IEnumerable<ClusterMember> others)
    {
        SurveyQuestion question = new(others.SelectMany(static other => other.PeerUrls), member.ClusterId, healing.Step.State, 2 * member.Options.ElectionTimeout)
        {
            FollowsLists = false,
        };
        return PeerSurvey.TakeAsync(member.Options, questions, question, member.StoppingToken);
    }

    /// <summary>Asks at every URL that this member has heard of, because its own list may be empty or outdated.</summary>
    public Task<PeerSurvey> SearchAsync(TimeSpan timeout) =>
        PeerSurvey.TakeAsync(member.Options, questions, new SurveyQuestion(NewNote().PeerUrls, member.ClusterId, healing.Step.State, timeout), member.StoppingToken);

    public Task<bool> HasQuorumAsync(PeerSurvey survey) => survey.HasQuorumAsync(questions, member.Options.ElectionTimeout, member.StoppingToken);

    /// <summary>This member's IDs, and the URLs at which its next start can ask.</summary>
    public LossNote NewNote() => new(
        member.MemberId,
        member.ClusterId,
        [.. Others.SelectMany(static other => other.PeerUrls).Union(peers.RemoteUrls).Union(PeerSurvey.ConfiguredUrls(member.Options)).Union(healing.Note?.PeerUrls ?? [])]);

    /// <summary>Hashes this member's whole history, without the disk.</summary>
    public async Task<HashKvResult> OwnHashAsync() => await RunLongAsync(() => data.Store.HashFromMemory(0).OrThrow());

    /// <summary>The same hash from the file, for a decision that relies on this member's copy.</summary>
    /// <exception cref="Foundation.CorruptionException">Its database is damaged.</exception>
    public async Task<HashKvResult> VerifiedHashAsync() => await RunLongAsync(() => data.Store.HashVerified(0).OrThrow());

    /// <summary>Runs work that reads a whole database, away from the thread pool.</summary>
    public ValueTask<T> RunLongAsync<T>(Func<T> work) => requests.WholeReads.RunAsync(work, account: null, member.StoppingToken);

    /// <summary>Asks every member that answers for its hash of the same revisions.</summary>
    public async Task<Testimony> HearAsync(HashKvResult hash)
    {
        PeerSurvey survey = await SurveyAsync();
        HashAnswer[] answers = await Task.WhenAll(Others.Where(other => survey.Of(other) is { IsDamaged: false }).Select(other => AskAsync(other, hash)));
        return Weigh(hash, survey, answers);
    }

    /// <summary>Puts standings and hashes together.</summary>
    public Testimony Weigh(HashKvResult hash, PeerSurvey survey, IReadOnlyList<HashAnswer> answers)
    {
        uint? HashOf(ClusterMember other) => answers.FirstOrDefault(answer => answer.Member.Id == other.Id && HashVerdict.IsComparable(hash, answer))?.Hash!.Hash;
        Witness[] others = [.. Others.Select(other => new Witness(other, survey.Of(other), HashOf(other), LacksDatabase(other, survey)))];
        return new Testimony(hash.Hash, others, healing.Lineage.SharedHistory);
    }

    /// <summary>True if a member is known to have no sound database: it says so, or it has never started.</summary>
    public bool LacksDatabase(ClusterMember other, PeerSurvey survey) => survey.Of(other) is { IsDamaged: true } || other.Name.Length == 0
        || healing.Peers.All.Any(peer => peer.Name == other.Name && peer.State.IsLost());

    private async Task<HashAnswer> AskAsync(ClusterMember other, HashKvResult hash)
    {
        for (int attempt = 1; ; attempt++)
        {
            HashAnswer answer = await AskWhileConnectedAsync(other, hash);
            if (attempt == AttemptsMax || answer.Failure is not RefusalException refusal || refusal.Error != EtcdErrors.FutureRevision)
                return answer;
            await Task.Delay(attempt * member.Options.HeartbeatInterval, member.Clock, member.StoppingToken);
        }
    }

    /// <summary>A hash may take long, but a peer that is gone must not hold up the others' answers for as long.</summary>
    private async Task<HashAnswer> AskWhileConnectedAsync(ClusterMember other, HashKvResult hash)
    {
        using var asking = CancellationTokenSource.CreateLinkedTokenSource(member.StoppingToken);
        long? connectedSince = peers.ConnectedSince(other.Id);
        Task<HashAnswer> answer = _hashes.AskAsync(other, hash, HashTimeout, asking.Token);
        while (!answer.IsCompleted && IsSameConnection(peers.ConnectedSince(other.Id), connectedSince))
            await ((Task)answer).WaitAsync(member.Options.ElectionTimeout, member.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        bool isAnswered = answer.IsCompleted;
        await completions.CancelAsync(asking);
        return isAnswered ? await answer : new HashAnswer(other, null, null);
    }

    private bool IsSameConnection(long? now, long? before) =>
        !state.Stopping && now is { } since && before is { } earlier && member.Clock.GetElapsedTime(earlier, since) < member.Options.ElectionTimeout;
}
