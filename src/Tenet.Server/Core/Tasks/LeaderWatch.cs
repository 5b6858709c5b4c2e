using Tenet.Server.Messages;
using Tenet.Server.Threads;

namespace Tenet.Server.Tasks;

/// <summary>
/// Cancels streams that require a leader when there is none: it checks once per election timeout, and cancels them after three checks
/// without a leader (docs/spec/api.md, 2.1). A member whose work stands still does the same if another one is ahead, because its watchers
/// would miss events.
/// </summary>
internal sealed class LeaderWatch(LocalMember member, IEngineView state, PeersAhead ahead, Completions completions)
{
    private const int ChecksMax = 3;

    private readonly Lock _lock = new();
    private readonly List<Condition> _conditions = [];
    private volatile int _checksWithoutLeader;
    private volatile int _stalledChecks;

    public Chore Chore => new("leader watch", () => member.Options.ElectionTimeout, Check);

    /// <summary>
    /// True if there has been no leader for longer than an election takes. Shorter gaps are normal when a leader stops or transfers leadership, and
    /// clients abandon a watch when they get the no-leader error.
    /// </summary>
    public bool IsLeaderless => state.Lead == 0 && _checksWithoutLeader > 1;

    /// <summary>True while streams are ended for a stall.</summary>
    public bool IsStalled => _stalledChecks >= ChecksMax && StandsStill && ahead.AreKnown;

    /// <summary>A starved pool could send the end of a stream no sooner than its events.</summary>
    private bool StandsStill => state.Fitness.Stall is { BlocksCalls: true, Work: not Work.Pool };

    /// <summary>Watches on behalf of one stream until disposed.</summary>
    public Condition Open(bool outlastsStall, CancellationToken call)
    {
        Condition condition = new(this, call) { OutlastsStall = outlastsStall };
        lock (_lock)
            _conditions.Add(condition);
        return condition;
    }

    private void Check()
    {
        _checksWithoutLeader = state.Lead == 0 ? _checksWithoutLeader + 1 : 0;
        _stalledChecks = StandsStill ? _stalledChecks + 1 : 0;

        // One check early, so that the answers are there in time. No sooner, because a peer that has stalled a moment later must have noticed.
        if (_stalledChecks >= ChecksMax - 1 && !ahead.AreKnown)
            ahead.Ask();
        bool endsAll = _checksWithoutLeader >= ChecksMax;
        if (!endsAll && !IsStalled)
            return;

        List<Condition> lost;
        lock (_lock)
        {
            Predicate<Condition> ends = condition => endsAll || !condition.OutlastsStall;
            lost = _conditions.FindAll(ends);
            _conditions.RemoveAll(ends);
        }

        foreach (Condition condition in lost)
            condition.Lose();
    }

    private Task CancelAsync(CancellationTokenSource source) => completions.CancelAsync(source);

    private void Close(Condition condition)
    {
        lock (_lock)
            _conditions.Remove(condition);
    }

    /// <summary>The registration of one stream that requires a leader.</summary>
    internal sealed class Condition : IDisposable
    {
        private readonly LeaderWatch _owner;
        private readonly CancellationTokenSource _ended;

        public Condition(LeaderWatch owner, CancellationToken call)
        {
            _owner = owner;
            _ended = CancellationTokenSource.CreateLinkedTokenSource(call);
        }

        public bool OutlastsStall { get; init; }

        /// <summary>True if the stream was cancelled because there is no leader.</summary>
        public bool IsLost { get; private set; }

        /// <summary>Fires with the call's own token, or when the leader is lost.</summary>
        public CancellationToken Token => _ended.Token;

        public void Lose()
        {
            IsLost = true;

            // Not awaited: the stream continues on the thread pool, so that it does not delay this loop.
            _ = _owner.CancelAsync(_ended);
        }

        public void Dispose()
        {
            _owner.Close(this);
            _ended.Dispose();
        }
    }
}
