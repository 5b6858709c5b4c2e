namespace Tenet.Server.Requests;

/// <summary>Remembers the latest wrong passwords, to tell whether there is a flood of them, and who takes part in it. Any thread.</summary>
internal sealed class WrongPasswords(TimeProvider clock)
{
    /// <summary>This many wrong passwords within <see cref="FloodTime"/> are a flood.</summary>
    public const int FloodCount = 10;

    public static readonly TimeSpan FloodTime = TimeSpan.FromSeconds(10);

    /// <summary>How long a wrong password counts against its address and user.</summary>
    public static readonly TimeSpan MemoryTime = TimeSpan.FromMinutes(1);

    private const int RememberedMax = 4096;

    private readonly Lock _lock = new();
    private readonly Queue<long> _latest = new();
    private readonly Queue<(long At, (string Source, string User) Sender)> _remembered = new();
    private readonly Dictionary<(string Source, string User), int> _counts = [];

    public bool IsFlood
    {
        get
        {
            lock (_lock)
                return _latest.Count == FloodCount && clock.GetElapsedTime(_latest.Peek()) < FloodTime;
        }
    }

    public void Add(string source, string user)
    {
        lock (_lock)
        {
            long now = clock.GetTimestamp();
            _latest.Enqueue(now);
            if (_latest.Count > FloodCount)
                _latest.Dequeue();
            _remembered.Enqueue((now, (source, user)));
            _counts[(source, user)] = _counts.GetValueOrDefault((source, user)) + 1;
            ForgetOld();
        }
    }

    /// <summary>True if there is a flood, and this address has lately sent a wrong password for this user.</summary>
    public bool IsInFlood(string source, string user)
    {
        if (!IsFlood)
            return false;
        lock (_lock)
        {
            ForgetOld();
            return _counts.ContainsKey((source, user));
        }
    }

    private void ForgetOld()
    {
        while (_remembered.TryPeek(out var oldest) && (_remembered.Count > RememberedMax || clock.GetElapsedTime(oldest.At) >= MemoryTime))
        {
            _remembered.Dequeue();
            if (--_counts[oldest.Sender] == 0)
                _counts.Remove(oldest.Sender);
        }
    }
}
