using System.Net;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Tenet.Foundation;
using Tenet.Foundation.Certificates;

namespace Tenet.Archive;

/// <summary>An archive in a bucket of Amazon S3 or a compatible store.</summary>
/// <remarks>
/// Credentials and region come from where users of the SDK expect them: environment variables, <c>~/.aws</c>, or the role of the machine.
/// </remarks>
public sealed class S3Store : IArchiveStore, IDisposable
{
    /// <summary>The timeout of one request: enough for a part of 16 MB at 450 kbit/s. The SDK would wait for weeks.</summary>
    private static readonly TimeSpan RequestMax = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan ConnectMax = TimeSpan.FromSeconds(30);

    private readonly AmazonS3Client _client;
    private readonly string _bucket;
    private readonly string _prefix;

    /// <summary>Creates a store.</summary>
    /// <param name="bucket">The bucket. It must exist.</param>
    /// <param name="prefix">The beginning of the names of all objects, such as <c>clusters/one</c>.</param>
    /// <param name="endpoint">The address of a store that is not Amazon's; null for Amazon's.</param>
    /// <exception cref="IOException">The settings of the SDK are incomplete, or OpenSSL is missing.</exception>
    public S3Store(string bucket, string prefix, Uri? endpoint = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(bucket);
        ArgumentNullException.ThrowIfNull(prefix);
        OpenSsl.Require("an archive in S3");
        _bucket = bucket;
        _prefix = prefix.Trim('/') is { Length: > 0 } given ? given + "/" : "";
        Place = $"s3://{bucket}/{_prefix}";
        AmazonS3Config settings = new() { Timeout = RequestMax, ConnectTimeout = ConnectMax };
        if (endpoint is not null)
        {
            settings.ServiceURL = endpoint.ToString();
            settings.ForcePathStyle = true;

            // Stores other than Amazon's may not know the checksums that the SDK adds by itself. Objects have their own.
            settings.RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED;
            settings.ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED;
        }

        try
        {
            _client = new AmazonS3Client(settings);
        }
        catch (AmazonClientException incomplete)
        {
            throw new IOException($"{Place} cannot be used: {incomplete.Message}. Set AWS_REGION, or give an endpoint", incomplete);
        }
    }

    /// <inheritdoc/>
    public string Place { get; }

    /// <inheritdoc/>
    public IReadOnlyList<string> List(string prefix, CancellationToken cancellation) => Run(async () =>
    {
        List<string> names = [];
        ListObjectsV2Request request = new() { BucketName = _bucket, Prefix = _prefix + prefix };
        ListObjectsV2Response page;
        do
        {
            page = await _client.ListObjectsV2Async(request, cancellation).ConfigureAwait(false);
            names.AddRange((page.S3Objects ?? []).Select(found => found.Key[_prefix.Length..]));
            request.ContinuationToken = page.NextContinuationToken;
        }
        while (page.IsTruncated == true);
        names.Sort(StringComparer.Ordinal);
        return names;
    }, cancellation);

    /// <inheritdoc/>
    public Stream Read(string name, CancellationToken cancellation) => Run(async () =>
    {
        try
        {
            GetObjectResponse found = await _client.GetObjectAsync(_bucket, _prefix + name, cancellation).ConfigureAwait(false);
            return (Stream)new Content(found, cancellation);
        }
        catch (AmazonS3Exception failure) when (failure.StatusCode == HttpStatusCode.NotFound)
        {
            throw new FileNotFoundException($"{Place}{name} does not exist", failure);
        }
    }, cancellation);

    /// <inheritdoc/>
    public void Write(string name, Action<Stream> content, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(content);
        using PartedObject target = new(_client, _bucket, _prefix + name, cancellation);
        try
        {
            content(target);
            Run(target.CompleteAsync, cancellation);
        }
        catch
        {
            target.Abort();
            throw;
        }
    }

    /// <inheritdoc/>
    public void Delete(string name, CancellationToken cancellation) => _ = Run(() => _client.DeleteObjectAsync(_bucket, _prefix + name, cancellation), cancellation);

    /// <inheritdoc/>
    public void Dispose() => _client.Dispose();

    /// <summary>Waits for a call, and converts the SDK's many kinds of exceptions to an IOException.</summary>
    internal static T Run<T>(Func<Task<T>> call, CancellationToken cancellation)
    {
        try
        {
            return Task.Run(call, cancellation).GetAwaiter().GetResult();
        }
        catch (Exception failure) when (failure is not (IOException or OutOfMemoryException) && !(failure is OperationCanceledException && cancellation.IsCancellationRequested))
        {
            throw new IOException($"the object store refuses or does not answer: {failure.Message}", failure);
        }
    }

    /// <summary>The content of an object. Each read has its own timeout.</summary>
    private sealed class Content(GetObjectResponse response, CancellationToken cancellation) : SequentialStream
    {
        public override bool CanRead => true;

        public override int Read(byte[] buffer, int offset, int count) => Run(
            async () =>
            {
                using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
                end.CancelAfter(RequestMax);
                return await response.ResponseStream.ReadAsync(buffer.AsMemory(offset, count), end.Token).ConfigureAwait(false);
            },
            cancellation);

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                response.Dispose();
            base.Dispose(disposing);
        }
    }
}
