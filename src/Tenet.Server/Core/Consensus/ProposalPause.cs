using Tenet.Foundation;

namespace Tenet.Server.Consensus;

/// <summary>
/// The pause between two rounds of <see cref="GroupCommit"/>. It pays only while proposals keep coming. Clients that each wait for their answer have all
/// sent their next request soon after a round, and a pause would only slow them down. So pauses whose second half brings nothing are given up for a while.
/// </summary>
internal sealed class ProposalPause(TimeProvider clock)
{
    /// <summary>A useful pause earns 1, and a useless one costs 1.</summary>
    private const int CreditMax = 8;

    /// <summary>The rounds without a pause after the credit is used up.</summary>
    private const int RestRounds = 128;

    /// <summary>Timers count whole milliseconds.</summary>
    private readonly long _shortest = clock.TimestampsOf(TimeSpan.FromMilliseconds(1));

    private long _middleAt;
    private int _waiting;
    private bool _isUseful;
    private int _credit = 1;
    private int _restLeft;

    /// <summary>The end of the present pause; <see cref="long.MaxValue"/> if there is none.</summary>
    public long EndsAt { get; private set; } = long.MaxValue;

    public void Begin(long endsAt, int waiting, long now)
    {
        if (_restLeft > 0)
            _restLeft--;
        else if (endsAt - now >= _shortest)
            (EndsAt, _middleAt, _waiting, _isUseful) = (endsAt, now + (endsAt - now) / 2, waiting, false);
    }

    /// <summary>True until the pause is over. It learns of new proposals from their number.</summary>
    public bool Holds(int waiting, long now)
    {
        if (EndsAt == long.MaxValue)
            return false;
        _isUseful |= waiting > _waiting && now >= _middleAt;
        _waiting = waiting;
        if (now < EndsAt)
            return true;

        EndsAt = long.MaxValue;
        _credit = _isUseful ? Math.Min(_credit + 1, CreditMax) : _credit - 1;
        if (_credit <= 0)
            (_credit, _restLeft) = (1, RestRounds);
        return false;
    }

    public void Cancel() => EndsAt = long.MaxValue;
}
