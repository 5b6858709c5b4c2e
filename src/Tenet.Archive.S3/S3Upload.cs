using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;

namespace Tenet.Archive;

/// <summary>A multipart upload. Requests are signed as a whole, not in chunks: some compatible stores save the chunk signatures as content.</summary>
internal sealed class S3Upload(IAmazonS3 client, S3Calls calls, string bucket, string key, CancellationToken cancellation) : PartedObject(calls.Limits.PartBytes)
{
    private static readonly TimeSpan AbortMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CancelledAbortMax = TimeSpan.FromMilliseconds(250);

    private readonly string _what = $"write s3://{bucket}/{key}";
    private readonly List<PartETag> _sent = [];
    private readonly List<byte[]> _digests = [];
    private string? _upload;

    protected override void SendWhole(ArraySegment<byte> content)
    {
        string digest = Convert.ToBase64String(Digest(content));
        calls.Run(
            _what,
            end => client.PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = key, InputStream = StreamOf(content), MD5Digest = digest, UseChunkEncoding = false }, end),
            cancellation);
    }

    protected override void Join()
    {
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
    protected override void Abort()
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

    protected override void SendPart(ArraySegment<byte> part)
    {
        _upload ??= calls.Run(_what, BeginAsync, cancellation);
        _digests.Add(Digest(part));
        (int number, string digest) = (_sent.Count + 1, Convert.ToBase64String(_digests[^1]));
        UploadPartRequest Request() =>
            new() { BucketName = bucket, Key = key, UploadId = _upload, PartNumber = number, PartSize = part.Count, InputStream = StreamOf(part), MD5Digest = digest, UseChunkEncoding = false };
        UploadPartResponse sent = calls.Run(_what, end => client.UploadPartAsync(Request(), end), cancellation);
        _sent.Add(new PartETag(number, sent.ETag));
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
            using ResumedObject stored = S3Download.Open(client, calls, bucket, key, cancellation);

            // Most stores derive the tag from the parts' digests, which spares the download.
            string tag = $"{Convert.ToHexString(Digest([.. _digests.SelectMany(static digest => digest)]))}-{_digests.Count}";
            return string.Equals(stored.Tag?.Trim('"'), tag, StringComparison.OrdinalIgnoreCase) || HasParts(stored, _digests, static part => Digest(part));
        }
        catch (IOException)
        {
            // The failure of the upload is the one to report.
            return false;
        }
    }

    /// <summary>Each attempt has a stream of its own, because one that was given up may still move the position.</summary>
    private static MemoryStream StreamOf(ArraySegment<byte> bytes) => new(bytes.Array!, bytes.Offset, bytes.Count, writable: false);

    /// <summary>A bucket with Object Lock takes no upload without a checksum, and this is the one that all stores know.</summary>
    [SuppressMessage("Security", "CA5351", Justification = "S3 prescribes it, against accidents.")]
    [SuppressMessage("ApiDesign", "RS0030", Justification = "The store has required OpenSSL.")]
    private static byte[] Digest(ReadOnlySpan<byte> content) => MD5.HashData(content);
}
