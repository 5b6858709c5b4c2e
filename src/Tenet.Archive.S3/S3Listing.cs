using Amazon.S3;
using Amazon.S3.Model;

namespace Tenet.Archive;

/// <summary>Reads the pages of a listing. The SDK would read an empty body or a page of HTML as a listing without names.</summary>
internal static class S3Listing
{
    /// <exception cref="SpoiltAnswerException">The answer is not a whole page of this listing.</exception>
    public static async Task<ListingPage> ReadAsync(IAmazonS3 client, ListObjectsV2Request request, CancellationToken cancellation)
    {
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
        return new ListingPage(keys, hasMore ? answer.NextContinuationToken : null);
    }
}
