using System.Collections.Concurrent;
using Tenet.Foundation;

namespace Tenet.Client.Calls.Http2;

/// <summary>The body of a response, for a reader with a thread of its own. Asynchronous reads block, so they never need the thread pool.</summary>
internal sealed class BlockingBody : SequentialStream
{
    /// <summary>An empty piece marks the end. The exchange limits the total size.</summary>
    private readonly BlockingCollection<byte[]> _pieces = [];
    private ReadOnlyMemory<byte> _unread;
    private Exception? _failure;

    public override bool CanRead => true;

    public void Add(ReadOnlySpan<byte> data)
    {
        if (!data.IsEmpty)
            _pieces.Add(data.ToArray());
    }

    public void End(Exception? failure)
    {
        _failure = failure;
        _pieces.Add([]);
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_unread.IsEmpty)
            _unread = _pieces.Take(cancellationToken);
        if (_unread.IsEmpty && _failure is not null)
            throw _failure;
        int bytes = Math.Min(buffer.Length, _unread.Length);
        _unread[..bytes].CopyTo(buffer);
        _unread = _unread[bytes..];
        return new(bytes);
    }
}
