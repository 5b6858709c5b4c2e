namespace Tenet.Server.Consensus;

/// <summary>Keeps a high value for some ticks after the last one of about its size. Members that are slow in turns would otherwise pass leadership around.</summary>
internal sealed class RecentPeak(int ticks)
{
    private int _peak;
    private int _ticksLeft;

    public int OnTick(int value)
    {
        _ticksLeft--;
        _peak = _ticksLeft < 0 ? value : Math.Max(_peak, value);
        if (value >= _peak / 2)
            _ticksLeft = ticks;
        return _peak;
    }
}
