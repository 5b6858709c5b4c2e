using System.Net;
using System.Net.Http.Headers;
using Amazon.S3;
using Amazon.S3.Model;
using Tenet.Foundation;

namespace Tenet.Archive;

/// <summary>Downloads an object. When its connection is lost or stands still, it asks for the rest. Time counts only while the caller waits.</summary>
internal sealed class ResumedObject(IAmazonS3 client, S3Calls calls, string bucket, string key, CancellationToken cancellation) : SequentialStream
{
    private const int BufferBytes = 64 << 10;

    private readonly string _what = $"read s3://{bucket}/{key}";
    private Edition? _edition;
    private GetObjectResponse? _response;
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
    public void Open() => calls.Repeat(_what, Request, cancellation);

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
        Stream content = (_response ?? Request()).ResponseStream;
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

    private GetObjectResponse Request()
    {
        GetObjectRequest request = new() { BucketName = bucket, Key = key };
        if (_received > 0)
            request.ByteRange = new ByteRange($"bytes={_received}-");
        GetObjectResponse response;
        try
        {
            response = _response = Attempt.RunAsync(end => client.GetObjectAsync(request, end), calls.Limits.Silence, streams: true, cancellation).GetAwaiter().GetResult();
        }
        catch (AmazonS3Exception failure) when (failure is { StatusCode: HttpStatusCode.NotFound, ErrorCode: not "NoSuchBucket" })
        {
            throw new FileNotFoundException($"s3://{bucket}/{key} does not exist", failure);
        }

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

    private void Accept(GetObjectResponse response)
    {
        // The SDK gives 0 for a length that is not stated.
        long? length = response.ContentLength > 0 ? response.ContentLength : null;
        _offset = 0;
        if (response.HttpStatusCode == HttpStatusCode.PartialContent)
        {
            if (!ContentRangeHeaderValue.TryParse(response.ContentRange, out ContentRangeHeaderValue? range) || range.From is not { } from || from > _received)
                throw new InvalidDataException($"the server was asked for the bytes from {_received} on, and sends others");
            (_offset, length) = (from, range.Length);
        }

        Edition edition = new(response.ETag, response.LastModified, length);
        if (_received == 0)
            (_edition, _buffer) = (edition, new byte[Math.Min(BufferBytes, length ?? BufferBytes)]);
        else if (edition.Differs(_edition!))
            throw new InvalidDataException("the object was replaced while it was read: try again");
    }

    private void Disconnect()
    {
        _end?.Dispose();
        _end = null;
        try
        {
            _response?.Dispose();
        }
        catch (Amazon.Runtime.AmazonClientException)
        {
            // The SDK compares its checksum here too. A reader that has come to the end has been told, and others have not seen it all.
        }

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
