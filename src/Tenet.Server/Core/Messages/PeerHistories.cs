using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.State.Members;

namespace Tenet.Server.Messages;

/// <summary>
/// Compares this member's history with the one that each peer has sent last, and publishes the <see cref="Forks"/>. No verdict is stored: it is made
/// again when a history or the membership changes. Any thread.
/// </summary>
internal sealed class PeerHistories
{
    /// <summary>Unknown senders must not fill the memory.</summary>
    private const int StrangersMax = 64;

    private readonly LocalMember _member;
    private readonly EngineState _state;
    private readonly MemberStore _members;
    private readonly Lock _lock = new();
    private readonly SortedDictionary<ulong, (History History, long SeenAt)> _peers = [];

    public PeerHistories(LocalMember member, EngineState state, MemberStore members, FeatureHooks hooks)
    {
        _member = member;
        _state = state;
        _members = members;
        member.Metrics.Registry.Gauge(
            "tenet_forked_peers",
            "Other members that have another history with the same cluster ID, or that run with the data from before this member's take-over.",
            () => state.Forks.Lines.Count + hooks.OtherForks().Count);
    }

    /// <summary>Takes the history that a peer has sent.</summary>
    /// <returns>False if the peer is a fork.</returns>
    public bool Admit(ulong id, History history)
    {
        lock (_lock)
        {
            if (!_peers.ContainsKey(id) && _peers.Count >= _members.Current.Members.Count + StrangersMax)
                _peers.Remove(_peers.Keys.First(known => _members.Current.Find(known) is null));
            _peers[id] = (history, _member.Clock.GetTimestamp());
            bool isFork = Difference(id) is not null;
            bool hasLearned = LearnOrigin(history);
            if (hasLearned || isFork != _state.Forks.Contains(id))
                Judge();
            return !isFork;
        }
    }

    /// <summary>True if the peer has connected or answered since this member's start.</summary>
    public bool HasHeard(ulong id)
    {
        lock (_lock)
            return _peers.ContainsKey(id);
    }

    /// <summary>The history that a peer has sent last; unknown if it has neither sent one nor been found connected within the grace.</summary>
    public History Recent(ulong id, bool isConnected, TimeSpan grace)
    {
        lock (_lock)
        {
            if (!_peers.TryGetValue(id, out (History History, long SeenAt) peer))
                return History.Unknown;
            if (isConnected)
                _peers[id] = (peer.History, _member.Clock.GetTimestamp());
            return isConnected || _member.Clock.GetElapsedTime(peer.SeenAt) < grace ? peer.History : History.Unknown;
        }
    }

    /// <summary>Changes this member's history.</summary>
    public void Change(Func<History, History> change)
    {
        lock (_lock)
        {
            _state.History = change(_state.History);
            Judge();
        }
    }

    /// <summary>The data is the leader's from now on. So is the history, even if the leader has sent none.</summary>
    public void TakeLeaders(EntryId snapshot) =>
        Change(_ => History.Unknown.Learn(_peers.GetValueOrDefault(_state.Lead).History ?? History.Unknown, snapshot.Index) with { Last = snapshot });

    public void OnMembersChanged() => Change(static history => history);

    /// <summary>A member that has lost its file gets the earlier facts back from a peer with the same log.</summary>
    private bool LearnOrigin(History peer)
    {
        History own = _state.History;
        if (own.Origin != 0 || peer.Origin == 0 || own.SharedUpTo(peer) == 0 || own.IsForkOf(peer))
            return false;
        _state.History = own.Learn(peer, own.SharedUpTo(peer));
        return true;
    }

    private string? Difference(ulong id)
    {
        (History own, History peer, ClusterView view) = (_state.History, _peers[id].History, _members.Current);

        // A cluster of one must hear a cluster that has its IDs, to notice that it was founded by mistake.
        if (view.Members is [var only] && only.Id == _member.MemberId)
            return null;

        // The members that a forced cluster has left behind must hear that they were removed, so that they stop.
        return view.WasRemoved(id) && !own.HasOtherOrigin(peer) ? null : own.Difference(peer);
    }

    private void Judge()
    {
        ulong[] ids = [.. _peers.Keys.Where(id => Difference(id) is not null)];
        ClusterView view = _members.Current;
        int forkedVoters = view.Voters.Count(ids.Contains);
        bool isOutnumbered = forkedVoters > 0 && view.Voters.Count - forkedVoters <= view.Voters.Count / 2;
        string[] lines = [.. view.Members.Where(other => ids.Contains(other.Id)).Select(Line)];
        Forks before = _state.Forks;
        _state.Forks = new Forks(ids, lines, isOutnumbered);
        Log(before, _state.Forks);
    }

    private string Line(ClusterMember fork) =>
        $"member {fork.Name} ({fork.HexId}) has another history than this member, and does not count: {Difference(fork.Id)}. "
        + "It may have writes that no other member has. Its log says how to choose one history";

    private void Log(Forks before, Forks now)
    {
        foreach ((ulong id, (History history, _)) in _peers.Where(peer => before.Contains(peer.Key) != now.Contains(peer.Key)))
        {
            LogField peer = new("remote-peer-id", new MemberId(id));
            if (!now.Contains(id))
            {
                _member.Log.Info("the history of a peer agrees again", _member.IdField, peer);
                continue;
            }

            _member.Log.Warn(
                "a peer has another history, and does not count",
                _member.IdField,
                peer,
                new LogField("reason", Difference(id)),
                new LogField("local-history", _state.History.ToString()),
                new LogField("remote-history", history.ToString()));
        }

        if (now.IsOutnumbered && !before.IsOutnumbered)
            _member.Log.Error($"this member refuses clients: {History.ForkAdvice(_member.Options)}", _member.IdField);
    }
}
