using System.Text;
using Tenet.Foundation.Hashes;

namespace Tenet.Archive;

/// <summary>
/// Uploads a block blob. A block's ID is the SHA-256 of its content, so two members that write one name at once cannot mix their blocks. Every request
/// can be repeated. Azure has no call to abort an upload: it deletes unused blocks after a week.
/// </summary>
/// <param name="calls">Makes the requests.</param>
/// <param name="what">What is done, for messages.</param>
/// <param name="blob">The name in the container.</param>
/// <param name="read">Opens the blob.</param>
/// <param name="cancellation">Ends the upload.</param>
internal sealed class AzureUpload(AzureCalls calls, string what, string blob, Func<Stream> read, CancellationToken cancellation) : PartedObject(calls.Limits.PartBytes)
{
    private readonly List<byte[]> _digests = [];

    protected override void SendWhole(ArraySegment<byte> content) =>
        Commit(new AzureRequest(HttpMethod.Put, blob) { Content = content, BlobType = "BlockBlob" }, () => [DigestOf(content)], silence: null);

    protected override void SendPart(ArraySegment<byte> part)
    {
        _digests.Add(DigestOf(part));
        calls.Change(what, new AzureRequest(HttpMethod.Put, blob) { Content = part, Query = { ["comp"] = "block", ["blockid"] = Convert.ToBase64String(_digests[^1]) } }, cancellation);
    }

    /// <summary>"Latest" also finds blocks that are committed, as they are after an attempt whose answer was lost.</summary>
    protected override void Join()
    {
        string blocks = string.Concat(_digests.Select(static digest => $"<Latest>{Convert.ToBase64String(digest)}</Latest>"));
        byte[] list = Encoding.UTF8.GetBytes($"""<?xml version="1.0" encoding="utf-8"?><BlockList>{blocks}</BlockList>""");
        Commit(new AzureRequest(HttpMethod.Put, blob) { Content = list, Query = { ["comp"] = "blocklist" } }, () => _digests, calls.Limits.Joining(_digests.Count));
    }

    private static byte[] DigestOf(ArraySegment<byte> content)
    {
        using FileDigest digest = new();
        digest.Append(content);
        return digest.Finish();
    }

    /// <summary>An immutable container refuses the second attempt, if the first has made the blob and its answer was lost. The content tells.</summary>
    private void Commit(AzureRequest request, Func<List<byte[]>> digests, TimeSpan? silence)
    {
        try
        {
            calls.Change(what, request, cancellation, silence);
        }
        catch (ImmutableObjectException)
        {
            List<byte[]> sent = digests();
            using Stream stored = read();
            if (!HasParts(stored, sent, DigestOf))
                throw;
        }
    }
}
