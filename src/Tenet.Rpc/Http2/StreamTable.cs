using System.Diagnostics.CodeAnalysis;
using Tenet.Foundation;

namespace Tenet.Rpc.Http2;

/// <summary>The open streams of a connection, and stream objects for reuse. The connection's lock guards it.</summary>
internal sealed class StreamTable(Http2Connection connection)
{
    /// <summary>The maximum number of stream objects that are kept for reuse.</summary>
    private const int UnusedMax = 64;

    /// <summary>The caller chooses the IDs. With the ID as its own hash, it could put all streams into one bucket.</summary>
    private static readonly EqualityComparer<int> s_ids = EqualityComparer<int>.Create(static (one, other) => one == other, static id => HashCode.Combine(id));

    private readonly Dictionary<int, Http2Stream> _open = new(s_ids);
    private readonly Stack<Http2Stream> _unused = new();
    private int _running;

    public int Count => _open.Count;

    /// <summary>The highest ID that the caller has used. Streams above it are idle (RFC 9113, 5.1.1). Only the reading thread changes it.</summary>
    public int LastId { get; set; }

    /// <summary>At least this many handlers still run for streams that the caller has reset.</summary>
    public int AbandonedCount => _running - _open.Count;

    public bool TryGet(int id, [NotNullWhen(true)] out Http2Stream? stream) => _open.TryGetValue(id, out stream);

    /// <summary>Adds a stream, whose handler counts as running until <see cref="Released"/>.</summary>
    public Http2Stream Add(int id)
    {
        Invariant.That(id == LastId, $"stream {id} is opened after stream {LastId}");
        if (!_unused.TryPop(out Http2Stream? stream))
            stream = new Http2Stream(connection, connection.Sync);
        _open.Add(id, stream);
        _running++;
        return stream;
    }

    public Http2Stream? Remove(int id) => _open.Remove(id, out Http2Stream? stream) ? stream : null;

    public List<Http2Stream> RemoveAll()
    {
        List<Http2Stream> open = [.. _open.Values];
        _open.Clear();
        return open;
    }

    /// <summary>Records that the handler of a request has finished.</summary>
    public void Released()
    {
        Invariant.That(_running > 0, $"a stream is released twice");
        _running--;
    }

    /// <summary>Keeps a stream object for the next request.</summary>
    public void Recycle(Http2Stream stream)
    {
        if (_unused.Count < UnusedMax)
            _unused.Push(stream);
    }
}
