namespace Tenet.TestSupport;

/// <summary>A clock that moves only when told to.</summary>
/// <param name="start">Its date and time at first; if null, noon of a day that is always the same.</param>
internal sealed class VirtualClock(DateTimeOffset? start = null) : TimeProvider
{
    private const long FirstTimestamp = TimeSpan.TicksPerHour;

    private readonly DateTimeOffset _start = start ?? new DateTimeOffset(2026, 11, 22, 12, 0, 0, TimeSpan.Zero);
    private readonly Lock _lock = new();
    private readonly List<VirtualTimer> _timers = [];
    private long _ticks = FirstTimestamp;

    /// <summary>Whether somebody waits for a time to come.</summary>
    public bool HasTimers
    {
        get
        {
            lock (_lock)
                return _timers.Count > 0;
        }
    }

    /// <summary>Called with the due time of each new timer.</summary>
    public Action<TimeSpan>? TimerCreated { get; set; }

    /// <summary>By how much somebody has set the wall clock. Timestamps and timers do not notice.</summary>
    public TimeSpan WallOffset { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Read(ref _ticks);

    public override DateTimeOffset GetUtcNow() => _start + WallOffset + TimeSpan.FromTicks(GetTimestamp() - FirstTimestamp);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        VirtualTimer timer = new(this, callback, state);
        timer.Change(dueTime, period);
        lock (_lock)
            _timers.Add(timer);
        TimerCreated?.Invoke(dueTime);
        return timer;
    }

    public void Advance(TimeSpan time)
    {
        Interlocked.Add(ref _ticks, time.Ticks);
        VirtualTimer[] timers;
        lock (_lock)
            timers = [.. _timers];
        foreach (VirtualTimer timer in timers)
            timer.FireIfDue(GetTimestamp());
    }

    /// <summary>Waits until another thread has set a timer that is due in exactly this time.</summary>
    public Task WaitForTimerAsync(TimeSpan dueIn) => Eventually.TrueAsync($"a timer is due in {dueIn}", () =>
    {
        lock (_lock)
            return _timers.Exists(timer => timer.Due == GetTimestamp() + dueIn.Ticks);
    });

    /// <summary>Waits for a timer that is due in exactly this time, and lets the time pass.</summary>
    public async Task ElapseAsync(TimeSpan time)
    {
        await WaitForTimerAsync(time);
        Advance(time);
    }

    /// <summary>Lets time pass in steps of 100 ms until the condition holds: ten minutes at most.</summary>
    public Task AdvanceUntilAsync(string what, Func<bool> condition) => Eventually.TrueAsync(what, () =>
    {
        if (condition())
            return true;
        Advance(TimeSpan.FromMilliseconds(100));
        return false;
    });

    private void Remove(VirtualTimer timer)
    {
        lock (_lock)
            _timers.Remove(timer);
    }

    private sealed class VirtualTimer(VirtualClock clock, TimerCallback callback, object? state) : ITimer
    {
        private long _due = long.MaxValue;
        private TimeSpan _period;

        public long Due => Volatile.Read(ref _due);

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _period = period;
            _due = dueTime < TimeSpan.Zero ? long.MaxValue : clock.GetTimestamp() + dueTime.Ticks;
            return true;
        }

        public void FireIfDue(long now)
        {
            if (_due > now)
                return;
            _due = _period > TimeSpan.Zero ? now + _period.Ticks : long.MaxValue;
            callback(state);
        }

        public void Dispose() => clock.Remove(this);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
