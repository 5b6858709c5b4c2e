using Tenet.Protocol.Accounting;

namespace Tenet.Proxy.Watching;

/// <summary>
/// Counts the events that wait for a stream, and charges them to its call. Watchers share events, so each pays its part. A stream that is not read
/// pays in full, because it alone keeps them in memory after the others have read.
/// </summary>
internal sealed class QueuedEvents(CallAccount? account)
{
    /// <summary>Not zero: a response that was just queued waits for its writer, also if the caller reads promptly.</summary>
    private const int BytesWhenTight = 16 * 1024;

    private static readonly TimeSpan StallTime = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private long _bytes;
    private long _share;
    private long _charged;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>True if the server should wait for this stream, so that a caller who reads slowly is not shed.</summary>
    public bool StrainsMemory => account is { Budget: var budget } && Bytes > (budget.Held > budget.Capacity / 2 ? BytesWhenTight : budget.Capacity / 32);

    /// <summary>Adds or removes events, with the stream's part of their size. Returns the size of all that wait.</summary>
    public long Add(int bytes, int share)
    {
        lock (_lock)
        {
            Volatile.Write(ref _bytes, _bytes + bytes);
            _share += share;
            long due = account is not null && account.IsStalledFor(StallTime) ? _bytes : _share;
            account?.Charge(due - _charged);
            _charged = due;
            return _bytes;
        }
    }
}
