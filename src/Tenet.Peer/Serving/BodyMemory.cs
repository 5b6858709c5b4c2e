namespace Tenet.Peer.Serving;

/// <summary>
/// Bounds the Raft messages that all requests of the peer port hold together. A message that does not fit is refused and never waits: Raft sends it
/// again. Small messages, such as votes and heartbeats, always fit. Any thread.
/// </summary>
/// <param name="bytesMax">Gets the bound, in bytes of messages.</param>
internal sealed class BodyMemory(Func<long> bytesMax)
{
    private const int FreeBytes = 64 * 1024;

    private long _held;

    /// <summary>The largest message that can fit.</summary>
    public long BytesMax => bytesMax();

    /// <summary>Begins the share of one request.</summary>
    public Share Open() => new(this);

    /// <summary>What one request holds, until it is disposed.</summary>
    internal sealed class Share(BodyMemory memory) : IDisposable
    {
        private long _bytes;

        /// <summary>Reserves memory for a message of this length. False if it must not be read.</summary>
        public bool TryGrowTo(long length)
        {
            if (length <= Math.Max(FreeBytes, _bytes))
                return true;
            long held = Interlocked.Add(ref memory._held, length - _bytes);
            _bytes = length;
            if (held <= memory.BytesMax)
                return true;
            Dispose();
            return false;
        }

        public void Dispose()
        {
            Interlocked.Add(ref memory._held, -_bytes);
            _bytes = 0;
        }
    }
}
