using Amazon.S3;
using Amazon.S3.Model;

namespace Tenet.Archive;

/// <summary>
/// One page of a listing that is known to be whole. The SDK reads an empty body or a page of HTML as a listing without names. A reader would take
/// that for the end of the archive, and give an earlier state as the latest.
/// </summary>
/// <param name="Keys">The full names of the objects.</param>
/// <param name="Next">The token of the next page. It is null only if the store has said that there is none.</param>
internal sealed record ListingPage(IReadOnlyList<string> Keys, string? Next)
{
    /// <exception cref="SpoiltAnswerException">The answer is not a whole page of this listing.</exception>
    public static async Task<ListingPage> ReadAsync(IAmazonS3 client, string bucket, string prefix, string? from, CancellationToken cancellation)
    {
        ListObjectsV2Request request = new() { BucketName = bucket, Prefix = prefix, ContinuationToken = from };
        ListObjectsV2Response answer;
        try
        {
            answer = await client.ListObjectsV2Async(request, cancellation).ConfigureAwait(false);
        }
        catch (FormatException unreadable)
        {
            throw new SpoiltAnswerException("a field of the listing has no valid value", unreadable);
        }

        string[] keys = [.. (answer.S3Objects ?? []).Select(static found => found?.Key ?? "")];
        if (answer.IsTruncated is not { } hasMore)
            throw new SpoiltAnswerException("it does not say whether the listing is complete");
        if (hasMore && string.IsNullOrEmpty(answer.NextContinuationToken))
            throw new SpoiltAnswerException("it says that there are more names, but not where, as ListObjectsV2 demands");
        if (answer.KeyCount > keys.Length)
            throw new SpoiltAnswerException($"it announces {answer.KeyCount} names and has {keys.Length}");
        if (keys.Any(key => key.Length == 0 || !key.StartsWith(prefix, StringComparison.Ordinal)))
            throw new SpoiltAnswerException("it has an entry without a name, or a name that was not asked for");
        return new ListingPage(keys, hasMore ? answer.NextContinuationToken : null);
    }
}
