namespace Tenet.Client.Calls.Http2;

/// <content>
/// Chooses the thread on which callers continue after their calls. That is the pool, unless <see cref="ChannelOptions.InlineContinuations"/>
/// is set. Then they continue on the reader thread one after another while it has spare time, and
/// their next requests are sent together. This avoids waking a pool thread, which would also spin for more work afterwards. If the callers keep the
/// reader thread busy, they continue on the pool.
/// </content>
internal sealed partial class UnaryConnection
{
    /// <summary>Threads are scheduled in real time. On a test's clock that stands still, a blocked caller would stop all others forever.</summary>
    private static readonly TimeProvider RealTime = TimeProvider.System;

    /// <summary>The longest time that callers may keep the responses of others waiting.</summary>
    private static readonly long BusyMax = RealTime.TimestampFrequency / 4_000;

    /// <summary>A caller that has not returned after this time counts as blocked; it may be waiting for another call.</summary>
    private static readonly TimeSpan BlockedAfter = TimeSpan.FromMilliseconds(50);

    /// <summary>The number of calls that continue on the pool before the reader thread is tried again.</summary>
    private const int CallsOnPool = 100;

    private readonly Queue<UnaryExchange> _ended = new();
    private readonly ITimer? _watch;
    private bool _isWatched;
    private int _onPool;

    /// <summary>The same number after a caller has blocked the reader thread. It grows each time, because some programs always block.</summary>
    private int _onPoolAfterBlocking = 1_000;

    /// <summary>The ID of the reader thread; 0 if the thread may change with each read.</summary>
    private int _reader;

    /// <summary>Odd while callers run on the reader thread.</summary>
    private long _turn, _turnSeen;

    /// <summary>Runs the continuations of completed calls.</summary>
    /// <param name="waited">How long the last read has waited.</param>
    /// <returns>False if another thread has taken over the reading.</returns>
    private bool ContinueCallers(long waited)
    {
        if (_ended.Count == 0)
            return true;
        if (_watch is null || _onPool > 0)
        {
            _onPool -= _ended.Count;
            ContinueOnPool();
            return true;
        }

        long began = RealTime.GetTimestamp();
        long allowed;
        lock (_lock)
        {
            // A single caller delays no other, and gains nothing from the pool however quickly the server answers.
            allowed = _ended.Count + _exchanges.Count == 1 ? BusyMax : Math.Min(waited, BusyMax);
            _turn++;
            if (!_isWatched && !_hasEnded)
                _isWatched = _watch.Change(BlockedAfter, BlockedAfter);
        }

        while (true)
        {
            UnaryExchange? exchange;
            lock (_lock)
            {
                if (_reader != Environment.CurrentManagedThreadId)
                    return false;
                if (!_ended.TryDequeue(out exchange))
                {
                    _turn++;
                    break;
                }
            }

            exchange.SucceedHere();
        }

        if (RealTime.GetTimestamp() - began > allowed)
            _onPool = CallsOnPool;
        Write();
        return true;
    }

    private void ContinueOnPool()
    {
        UnaryExchange[] ended;
        lock (_lock)
        {
            ended = [.. _ended];
            _ended.Clear();
        }

        foreach (UnaryExchange exchange in ended)
            exchange.Succeed();
    }

    /// <summary>Lets another thread read if a caller blocks this one.</summary>
    private void Watch()
    {
        lock (_lock)
        {
            if (_hasEnded)
                return;
            if (_turn != _turnSeen)
            {
                _turnSeen = _turn;
                return;
            }

            if (_turn % 2 == 0)
            {
                _isWatched = false;
                _watch!.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                return;
            }

            _turn++;
            (_reader, _onPool) = (0, _onPoolAfterBlocking);
            _onPoolAfterBlocking = Math.Min(10 * _onPoolAfterBlocking, int.MaxValue / 100);
        }

        ContinueOnPool();
        Write();
        StartReading();
    }

    private void StartReading() => new Thread(() => _ = ReadAsync()) { IsBackground = true, Name = "Tenet.Client" }.UnsafeStart();
}
