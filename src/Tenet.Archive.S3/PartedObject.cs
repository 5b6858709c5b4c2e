using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;
using Tenet.Foundation;

namespace Tenet.Archive;

/// <summary>
/// Uploads an object in parts, so that its size need not be known and it need not fit in memory. A small object is sent in one request. Requests are
/// signed as a whole, not in chunks: some compatible stores save the chunk signatures as content.
/// </summary>
internal sealed class PartedObject(IAmazonS3 client, S3Calls calls, string bucket, string key, CancellationToken cancellation) : SequentialStream
{
    private static readonly TimeSpan AbortMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CancelledAbortMax = TimeSpan.FromMilliseconds(250);

    private readonly string _what = $"write s3://{bucket}/{key}";
    private readonly int _partBytes = calls.Limits.PartBytes;
    private readonly List<PartETag> _sent = [];
    private readonly List<byte[]> _digests = [];
    private byte[] _part = [];
    private int _length;
    private string? _upload;

    public override bool CanWrite => true;

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (buffer.Length > 0)
        {
            int count = Math.Min(buffer.Length, _partBytes - _length);

            // Most objects are small. One that is not gets a whole part at once, which leaves little garbage.
            if (_length + count > _part.Length)
                Array.Resize(ref _part, _length + count > _partBytes / 16 ? _partBytes : Math.Max(_length + count, 2 * _part.Length));
            buffer[..count].CopyTo(_part.AsSpan(_length));
            _length += count;
            buffer = buffer[count..];
            if (_length == _partBytes)
                SendPart();
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <summary>Completes the upload, which makes the object visible.</summary>
    public void Complete()
    {
        if (_upload is null)
        {
            string digest = Convert.ToBase64String(Digest(_part.AsSpan(0, _length)));
            calls.Run(
                _what,
                end => client.PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = key, InputStream = Content(), MD5Digest = digest, UseChunkEncoding = false }, end),
                cancellation);
            return;
        }

        if (_length > 0)
            SendPart();
        try
        {
            calls.Run(_what, JoinAsync, cancellation, calls.Limits.Joining(_sent.Count));
        }
        catch (IOException)
        {
            // An attempt whose answer was lost may have joined the parts. The store then refuses the next one with NoSuchUpload.
            if (!IsStored())
                throw;
        }
    }

    /// <summary>Aborts the upload. Otherwise its parts would stay invisible, but would be billed.</summary>
    public void Abort()
    {
        if (_upload is null)
            return;
        try
        {
            // A member that stops has cancelled the token. It can spare the time of one quick request.
            using CancellationTokenSource limit = new(AbortMax);
            using CancellationTokenRegistration hurry = cancellation.Register(() => limit.CancelAfter(CancelledAbortMax));
            Attempt.RunAsync(end => client.AbortMultipartUploadAsync(bucket, key, _upload, end), AbortMax, streams: false, limit.Token).GetAwaiter().GetResult();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The earlier failure is the one to report. A lifecycle rule of the bucket can delete unfinished uploads.
        }
    }

    private void SendPart()
    {
        _upload ??= calls.Run(_what, BeginAsync, cancellation);
        _digests.Add(Digest(_part.AsSpan(0, _length)));
        (int number, string digest) = (_sent.Count + 1, Convert.ToBase64String(_digests[^1]));
        UploadPartRequest Request() =>
            new() { BucketName = bucket, Key = key, UploadId = _upload, PartNumber = number, PartSize = _length, InputStream = Content(), MD5Digest = digest, UseChunkEncoding = false };
        UploadPartResponse sent = calls.Run(_what, end => client.UploadPartAsync(Request(), end), cancellation);
        _sent.Add(new PartETag(number, sent.ETag));
        _length = 0;
    }

    private async Task<string> BeginAsync(CancellationToken end)
    {
        InitiateMultipartUploadResponse begun = await client.InitiateMultipartUploadAsync(bucket, key, end).ConfigureAwait(false);
        return string.IsNullOrEmpty(begun.UploadId) ? throw new SpoiltAnswerException("it names no upload") : begun.UploadId;
    }

    /// <summary>The status 200 is sent before the parts are joined, so only a result in the body confirms the object.</summary>
    private async Task<CompleteMultipartUploadResponse> JoinAsync(CancellationToken end)
    {
        CompleteMultipartUploadRequest request = new() { BucketName = bucket, Key = key, UploadId = _upload, PartETags = _sent };
        CompleteMultipartUploadResponse joined = await client.CompleteMultipartUploadAsync(request, end).ConfigureAwait(false);
        return string.IsNullOrEmpty(joined.ETag) && string.IsNullOrEmpty(joined.Key) ? throw new SpoiltAnswerException("it does not confirm the object") : joined;
    }

    /// <summary>True if the object exists with exactly the parts that were sent. An older object of the same name does not count.</summary>
    private bool IsStored()
    {
        try
        {
            using ResumedObject stored = new(client, calls, bucket, key, cancellation);
            stored.Open();

            // Most stores derive the tag from the parts' digests, which spares the download.
            string tag = $"{Convert.ToHexString(Digest([.. _digests.SelectMany(static digest => digest)]))}-{_digests.Count}";
            if (string.Equals(stored.Tag?.Trim('"'), tag, StringComparison.OrdinalIgnoreCase))
                return true;
            foreach (byte[] digest in _digests)
            {
                int length = stored.ReadAtLeast(_part, _part.Length, throwOnEndOfStream: false);
                if (!Digest(_part.AsSpan(0, length)).AsSpan().SequenceEqual(digest))
                    return false;
            }

            return stored.ReadByte() < 0;
        }
        catch (IOException)
        {
            // The failure of the upload is the one to report.
            return false;
        }
    }

    /// <summary>Each attempt has a stream of its own, because one that was given up may still move the position.</summary>
    private MemoryStream Content() => new(_part, 0, _length, writable: false);

    /// <summary>A bucket with Object Lock takes no upload without a checksum, and this is the one that all stores know.</summary>
    [SuppressMessage("Security", "CA5351", Justification = "S3 prescribes it, against accidents.")]
    [SuppressMessage("ApiDesign", "RS0030", Justification = "The store has required OpenSSL.")]
    private static byte[] Digest(ReadOnlySpan<byte> content) => MD5.HashData(content);
}
