using System.Net.Http.Headers;
using Tenet.Foundation;

namespace Tenet.Archive;

/// <summary>A store's answer to a request for an object.</summary>
/// <param name="Content">The bytes. Whoever reads them disposes the answer.</param>
/// <param name="Range">The header Content-Range of a partial answer, empty if it lacks one; null for a whole answer.</param>
/// <param name="Length">The length of the content, if the store states it.</param>
/// <param name="Tag">The ETag, if there is one.</param>
/// <param name="Modified">The time of the object's last change, if the store states it.</param>
/// <param name="Close">Frees the connection.</param>
internal sealed record Download(Stream Content, string? Range, long? Length, string? Tag, DateTime? Modified, Action Close);

/// <summary>Downloads an object. When its connection is lost or stands still, it asks for the rest. Time counts only while the caller waits.</summary>
/// <param name="calls">Repeats the requests.</param>
/// <param name="path">The object with the place of its store, for messages.</param>
/// <param name="request">Asks for the bytes from an offset on. It throws <see cref="FileNotFoundException"/> if there is no such object.</param>
/// <param name="cancellation">Ends the download.</param>
internal sealed class ResumedObject(StoreCalls calls, string path, Func<long, CancellationToken, Task<Download>> request, CancellationToken cancellation) : SequentialStream
{
    private const int BufferBytes = 64 << 10;

    private readonly string _what = $"read {path}";
    private Edition? _edition;
    private Download? _response;
    private CancellationTokenSource? _end;
    private byte[] _buffer = [];
    private ReadOnlyMemory<byte> _unread;
    private bool _ended;
    private bool _disposed;

    /// <summary>The bytes of the object that have reached the buffer so far.</summary>
    private long _received;

    /// <summary>The place in the object of the next byte of the response. It is behind if the store has ignored the range.</summary>
    private long _offset;

    public override bool CanRead => !_disposed;

    /// <summary>The ETag of the open object; null if the store gives none.</summary>
    public string? Tag => _edition?.Tag;

    /// <exception cref="FileNotFoundException">There is no such object.</exception>
    public ResumedObject Open()
    {
        calls.Repeat(_what, Request, cancellation);
        return this;
    }

    public override int Read(Span<byte> buffer)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        if (_unread.IsEmpty && !_ended && !buffer.IsEmpty)
        {
            // Each call begins with no failures, so only attempts that bring nothing new are counted.
            _unread = calls.Repeat(_what, Receive, cancellation);
            _ended = _unread.IsEmpty;
        }

        int count = Math.Min(buffer.Length, _unread.Length);
        _unread.Span[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int ReadByte()
    {
        byte value = 0;
        return Read(new Span<byte>(ref value)) == 0 ? -1 : value;
    }

    protected override void Dispose(bool disposing)
    {
        _disposed = true;
        if (disposing)
            Disconnect();
        base.Dispose(disposing);
    }

    private ReadOnlyMemory<byte> Receive()
    {
        Stream content = (_response ?? Request()).Content;
        CancellationTokenSource end = _end ??= CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            while (true)
            {
                end.CancelAfter(calls.Limits.Silence);
                int count = content.ReadAsync(_buffer, 0, _buffer.Length, end.Token).GetAwaiter().GetResult();
                end.CancelAfter(Timeout.InfiniteTimeSpan);
                if (count == 0)
                    return _offset >= Math.Max(_received, _edition?.Length ?? 0) ? default : throw new EndOfStreamException($"the answer ends after {_offset} bytes of the object");
                _offset += count;
                if (_offset > _received)
                {
                    int fresh = (int)(_offset - _received);
                    _received = _offset;
                    return _buffer.AsMemory(count - fresh, fresh);
                }
            }
        }
        catch (Exception)
        {
            bool silent = end.IsCancellationRequested;
            Disconnect();
            if (silent)
                throw Attempt.Silent(calls.Limits.Silence);
            throw;
        }
    }

    private Download Request()
    {
        long from = _received;
        Download response = _response = Attempt.RunAsync(end => request(from, end), calls.Limits.Silence, streams: true, cancellation).GetAwaiter().GetResult();
        try
        {
            Accept(response);
            return response;
        }
        catch
        {
            Disconnect();
            throw;
        }
    }

    private void Accept(Download response)
    {
        long? length = response.Length;
        _offset = 0;
        if (response.Range is not null)
        {
            if (!ContentRangeHeaderValue.TryParse(response.Range, out ContentRangeHeaderValue? range) || range.From is not { } from || from > _received)
                throw new InvalidDataException($"the server was asked for the bytes from {_received} on, and sends others");
            (_offset, length) = (from, range.Length);
        }

        Edition edition = new(response.Tag, response.Modified, length);
        if (_received == 0)
            (_edition, _buffer) = (edition, new byte[Math.Clamp(length ?? BufferBytes, 1, BufferBytes)]);
        else if (edition.Differs(_edition!))
            throw new InvalidDataException("the object was replaced while it was read: try again");
    }

    private void Disconnect()
    {
        _end?.Dispose();
        _end = null;
        _response?.Close();
        _response = null;
    }

    /// <summary>What tells one content of a name from another, as far as the store says it.</summary>
    private sealed record Edition(string? Tag, DateTime? Modified, long? Length)
    {
        // An upload that was repeated gives the same content a later time, so the time counts only without a tag.
        public bool Differs(Edition first) =>
            (Length is not null && first.Length is not null && Length != first.Length)
            || (string.IsNullOrEmpty(Tag) || string.IsNullOrEmpty(first.Tag) ? Modified is not null && first.Modified is not null && Modified != first.Modified : Tag != first.Tag);
    }
}
