namespace Tenet.Server.Consensus;

/// <summary>
/// Measures the waits of numbered work from two counters, read at each tick. So it costs a call nothing. Waits are in ticks, so a pause of the whole
/// process is no wait.
/// </summary>
internal sealed class WorkQueue
{
    private const int TicksMax = 1_000_000;

    private ulong _done;

    /// <summary>The newest work when the last sample was done.</summary>
    private ulong _sample;

    /// <summary>How long the oldest work has waited since any was done. Load alone does not raise it.</summary>
    public int Standstill { get; private set; }

    /// <summary>How long the sample has waited. It also grows with the length of the queue.</summary>
    public int Lag { get; private set; }

    /// <summary>How long the last sample took. It keeps its value while there is no work.</summary>
    public int LastLag { get; private set; }

    public void OnTick(ulong done, ulong wanted)
    {
        bool hasMoved = done != _done;
        _done = done;
        if (done < Math.Min(_sample, wanted))
        {
            Lag = Math.Min(Lag + 1, TicksMax);
            Standstill = hasMoved ? 0 : Math.Min(Standstill + 1, TicksMax);
            return;
        }

        if (hasMoved)
            LastLag = Lag;
        (Lag, Standstill, _sample) = (0, 0, wanted);
    }
}
