using Amazon.S3;
using Amazon.S3.Model;
using Tenet.Foundation;

namespace Tenet.Archive;

/// <summary>
/// Uploads an object in parts, so that its size need not be known and it need not fit in memory. A small object is sent in one request. Requests are
/// signed as a whole, not in chunks: some compatible stores save the chunk signatures as content.
/// </summary>
internal sealed class PartedObject(IAmazonS3 client, string bucket, string key, CancellationToken cancellation) : SequentialStream
{
    /// <summary>Amazon allows 10,000 parts of at least 5 MB: with this size, an object can have 160 GB.</summary>
    private const int PartBytes = 16 << 20;

    private static readonly TimeSpan AbortMax = TimeSpan.FromSeconds(5);

    private readonly MemoryStream _part = new();
    private readonly List<PartETag> _sent = [];
    private string? _upload;

    public override bool CanWrite => true;

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (buffer.Length > 0)
        {
            int count = (int)Math.Min(buffer.Length, PartBytes - _part.Length);
            _part.Write(buffer[..count]);
            buffer = buffer[count..];
            if (_part.Length == PartBytes)
                S3Store.Run(SendPartAsync, cancellation);
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <summary>Completes the upload, which makes the object visible.</summary>
    public async Task<bool> CompleteAsync()
    {
        if (_upload is null)
        {
            _part.Position = 0;
            await client.PutObjectAsync(
                new PutObjectRequest { BucketName = bucket, Key = key, InputStream = _part, AutoCloseStream = false, UseChunkEncoding = false },
                cancellation).ConfigureAwait(false);
            return true;
        }

        if (_part.Length > 0)
            await SendPartAsync().ConfigureAwait(false);
        await client.CompleteMultipartUploadAsync(
            new CompleteMultipartUploadRequest { BucketName = bucket, Key = key, UploadId = _upload, PartETags = _sent }, cancellation).ConfigureAwait(false);
        return true;
    }

    /// <summary>Aborts the upload. Otherwise its parts would stay invisible, but would be billed.</summary>
    public void Abort()
    {
        if (_upload is null)
            return;
        try
        {
            // Uses its own short timeout: the member may be stopping, so its token may be cancelled and the usual timeout is too long.
            using CancellationTokenSource end = new(AbortMax);
            S3Store.Run(() => client.AbortMultipartUploadAsync(bucket, key, _upload, end.Token), end.Token);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // The earlier failure is the one to report. A lifecycle rule of the bucket can delete unfinished uploads.
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _part.Dispose();
        base.Dispose(disposing);
    }

    private async Task<bool> SendPartAsync()
    {
        _upload ??= (await client.InitiateMultipartUploadAsync(bucket, key, cancellation).ConfigureAwait(false)).UploadId;
        _part.Position = 0;
        UploadPartRequest part = new() { BucketName = bucket, Key = key, UploadId = _upload, PartNumber = _sent.Count + 1, PartSize = _part.Length, InputStream = _part, UseChunkEncoding = false };
        UploadPartResponse sent = await client.UploadPartAsync(part, cancellation).ConfigureAwait(false);
        _sent.Add(new PartETag(sent.PartNumber ?? _sent.Count + 1, sent.ETag));
        _part.SetLength(0);
        return true;
    }
}
