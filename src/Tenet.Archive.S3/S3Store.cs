using Amazon.Runtime;
using Amazon.Runtime.Credentials;
using Amazon.Runtime.Internal;
using Amazon.S3;
using Amazon.S3.Model;
using Tenet.Foundation.Certificates;

namespace Tenet.Archive;

/// <summary>An archive in a bucket of Amazon S3 or a compatible store.</summary>
/// <remarks>
/// Credentials and region come from where users of the SDK expect them: environment variables, <c>~/.aws</c>, or the role of the machine or the pod.
/// A request that stands still or fails in passing is repeated, and a download is resumed. Any number of threads may use a store at once.
/// </remarks>
public sealed class S3Store : IArchiveStore, IDisposable
{
    private readonly S3Connections _connections;
    private readonly S3Calls _calls;
    private readonly AmazonS3Client _client;
    private readonly string _bucket;
    private readonly string _prefix;

    /// <summary>Creates a store.</summary>
    /// <param name="bucket">The bucket. It must exist.</param>
    /// <param name="prefix">The beginning of the names of all objects, such as <c>clusters/one</c>.</param>
    /// <param name="endpoint">The address of a store that is not Amazon's; null for Amazon's.</param>
    /// <exception cref="IOException">The settings of the SDK are incomplete, or OpenSSL is missing.</exception>
    public S3Store(string bucket, string prefix, Uri? endpoint = null)
        : this(bucket, prefix, endpoint, new StoreLimits(), static () => DefaultAWSCredentialsIdentityResolver.GetCredentialsAsync(), tokenEndpoint: null)
    {
    }

    internal S3Store(string bucket, string prefix, Uri? endpoint, StoreLimits limits, Func<Task<AWSCredentials>> findCredentials, Uri? tokenEndpoint)
    {
        ArgumentException.ThrowIfNullOrEmpty(bucket);
        ArgumentNullException.ThrowIfNull(prefix);
        OpenSsl.Require("an archive in S3");
        _bucket = bucket;
        _prefix = prefix.Trim('/') is { Length: > 0 } given ? given + "/" : "";
        Place = $"s3://{bucket}/{_prefix}";
        _connections = new S3Connections(limits);
        StoreCredentials credentials = new(findCredentials, new TokenService(_connections, limits, tokenEndpoint));
        _calls = new S3Calls(limits with { Attempts = FallbackInternalConfigurationFactory.MaxAttempts }, credentials);
        AmazonS3Config settings = _connections.Configure(new AmazonS3Config { IdentityResolverConfiguration = credentials });
        if (endpoint is not null)
        {
            settings.ServiceURL = endpoint.ToString();
            settings.ForcePathStyle = true;

            // Stores other than Amazon's may not know the checksums that the SDK adds by itself. Only the user's own setting turns them on.
            settings.RequestChecksumCalculation = FallbackInternalConfigurationFactory.RequestChecksumCalculation ?? RequestChecksumCalculation.WHEN_REQUIRED;
            settings.ResponseChecksumValidation = FallbackInternalConfigurationFactory.ResponseChecksumValidation ?? ResponseChecksumValidation.WHEN_REQUIRED;
        }

        try
        {
            _client = new AmazonS3Client(settings);
        }
        catch (AmazonClientException incomplete)
        {
            _connections.Dispose();
            throw new IOException($"{Place} cannot be used: {incomplete.Message}. Set AWS_REGION, or give an endpoint", incomplete);
        }
    }

    /// <inheritdoc/>
    public string Place { get; }

    /// <inheritdoc/>
    public IReadOnlyList<string> List(string prefix, CancellationToken cancellation)
    {
        ListObjectsV2Request Request(string? from) => new() { BucketName = _bucket, Prefix = _prefix + prefix, ContinuationToken = from, MaxKeys = _calls.Limits.PageNames };
        return _calls.List(Place, _prefix, prefix, (from, end) => S3Listing.ReadAsync(_client, Request(from), end), cancellation);
    }

    /// <inheritdoc/>
    public Stream Read(string name, CancellationToken cancellation) => S3Download.Open(_client, _calls, _bucket, _prefix + name, cancellation);

    /// <inheritdoc/>
    public void Write(string name, Action<Stream> content, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(content);
        using S3Upload upload = new(_client, _calls, _bucket, _prefix + name, cancellation);
        upload.Send(content);
    }

    /// <inheritdoc/>
    public void Delete(string name, CancellationToken cancellation)
    {
        try
        {
            _calls.Run($"delete {Place}{name}", end => _client.DeleteObjectAsync(_bucket, _prefix + name, end), cancellation);
        }
        catch (IOException failure) when (failure.InnerException is AmazonS3Exception { StatusCode: System.Net.HttpStatusCode.NotFound, ErrorCode: not "NoSuchBucket" })
        {
            // Google Cloud Storage answers so if the object is gone already.
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _client.Dispose();
        _connections.Dispose();
    }
}
