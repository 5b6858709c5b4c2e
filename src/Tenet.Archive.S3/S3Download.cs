using System.Net;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Tenet.Archive;

/// <summary>Reads an object through the SDK.</summary>
internal static class S3Download
{
    /// <exception cref="FileNotFoundException">There is no such object.</exception>
    public static ResumedObject Open(IAmazonS3 client, S3Calls calls, string bucket, string key, CancellationToken cancellation) =>
        new ResumedObject(calls, $"s3://{bucket}/{key}", (from, end) => RequestAsync(client, bucket, key, from, end), cancellation).Open();

    private static async Task<Download> RequestAsync(IAmazonS3 client, string bucket, string key, long from, CancellationToken end)
    {
        GetObjectRequest request = new() { BucketName = bucket, Key = key };
        if (from > 0)
            request.ByteRange = new ByteRange($"bytes={from}-");
        GetObjectResponse response;
        try
        {
            response = await client.GetObjectAsync(request, end).ConfigureAwait(false);
        }
        catch (AmazonS3Exception failure) when (failure is { StatusCode: HttpStatusCode.NotFound, ErrorCode: not "NoSuchBucket" })
        {
            throw new FileNotFoundException($"s3://{bucket}/{key} does not exist", failure);
        }

        string? range = response.HttpStatusCode == HttpStatusCode.PartialContent ? response.ContentRange ?? "" : null;

        // The SDK gives 0 for a length that is not stated.
        long? length = response.ContentLength > 0 ? response.ContentLength : null;
        return new Download(response.ResponseStream, range, length, response.ETag, response.LastModified, () => Close(response));
    }

    private static void Close(GetObjectResponse response)
    {
        try
        {
            response.Dispose();
        }
        catch (AmazonClientException)
        {
            // The SDK compares its checksum here too. A reader that has come to the end has been told, and others have not seen it all.
        }
    }
}
