using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Security;
using System.Security.Cryptography;
using System.Text;

namespace Tenet.TestSupport.Stores;

/// <summary>One bucket with Object Lock and a token service, on loopback. It checks no signatures.</summary>
[SuppressMessage("Security", "CA5351", Justification = "S3 prescribes MD5.")]
internal sealed class FakeS3(TestPair? tls = null) : FakeServer(tls)
{
    private readonly ConcurrentDictionary<int, byte[]> _parts = [];
    private int _issued;

    public ConcurrentDictionary<string, byte[]> Objects { get; } = [];

    /// <summary>True to refuse the deletion of a missing object with 404, as Google Cloud Storage does.</summary>
    public bool IsLikeGoogle { get; init; }

    public bool IgnoresRanges { get; set; }

    public bool GivesTags { get; set; } = true;

    /// <summary>How long the credentials of a role last. Their keys are ROLE1, ROLE2 and so on.</summary>
    public TimeSpan RoleLifetime { get; set; } = TimeSpan.FromHours(1);

    protected override void Serve(FakeRequest request)
    {
        byte[] body = request.Body();
        switch (request.Method)
        {
            case "POST" when request.Form["Action"] is { } action:
                int n = Interlocked.Increment(ref _issued);
                request.Answer(
                    200,
                    $"<{action}Response><{action}Result><Credentials><AccessKeyId>ROLE{n}</AccessKeyId><SecretAccessKey>role-secret-{n}</SecretAccessKey>"
                    + $"<SessionToken>role-token-{n}</SessionToken><Expiration>{DateTime.UtcNow + RoleLifetime:O}</Expiration></Credentials></{action}Result></{action}Response>");
                break;
            case "POST" when request.Query["uploadId"] is null:
                _parts.Clear();
                request.Answer(200, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>");
                break;
            case "POST" when _parts.IsEmpty:
                request.Refuse(404, "NoSuchUpload");
                break;
            case "POST":
                Objects[request.Key] = [.. _parts.OrderBy(static part => part.Key).SelectMany(static part => part.Value)];
                _parts.Clear();
                request.Answer(200, "<CompleteMultipartUploadResult><ETag>a-1</ETag></CompleteMultipartUploadResult>");
                break;
            case "PUT" when request.Headers["Content-MD5"] != Convert.ToBase64String(MD5.HashData(body)):
                request.Refuse(400, "InvalidRequest", "Content-MD5 is missing or wrong");
                break;
            case "PUT":
                if (request.Query["partNumber"] is { } number)
                    _parts[int.Parse(number, null)] = body;
                else
                    Objects[request.Key] = body;
                request.Answer(200, "", Tag(body));
                break;
            case "DELETE" when IsLikeGoogle && request.Query["uploadId"] is null && !Objects.ContainsKey(request.Key):
                request.Refuse(404, "NoSuchKey");
                break;
            case "DELETE":
                if (request.Query["uploadId"] is null)
                    Objects.TryRemove(request.Key, out _);
                request.Answer(204);
                break;
            case "GET" when request.Key.Length == 0:
                List(request);
                break;
            default:
                Download(request);
                break;
        }
    }

    private static string Tag(byte[] content) => $"ETag: \"{Convert.ToHexString(MD5.HashData(content)).ToLowerInvariant()}\"";

    private void List(FakeRequest request)
    {
        string after = Encoding.UTF8.GetString(Convert.FromBase64String(request.Query["continuation-token"] ?? ""));
        IEnumerable<string> wanted = Objects.Keys.Where(key => key.StartsWith(request.Query["prefix"] ?? "", StringComparison.Ordinal));
        string[] rest = [.. wanted.Where(key => string.CompareOrdinal(key, after) > 0).Order(StringComparer.Ordinal)];
        string[] page = [.. rest.Take(int.Parse(request.Query["max-keys"] ?? "1000", null))];
        string end = page.Length < rest.Length
            ? $"<IsTruncated>true</IsTruncated><NextContinuationToken>{Convert.ToBase64String(Encoding.UTF8.GetBytes(page[^1]))}</NextContinuationToken>"
            : "<IsTruncated>false</IsTruncated>";
        request.Answer(200, $"<ListBucketResult>{end}{string.Concat(page.Select(static key => $"<Contents><Key>{SecurityElement.Escape(key)}</Key></Contents>"))}</ListBucketResult>");
    }

    private void Download(FakeRequest request)
    {
        if (!Objects.TryGetValue(request.Key, out byte[]? content))
        {
            request.Refuse(404, "NoSuchKey");
            return;
        }

        string[] tag = GivesTags ? [Tag(content)] : [];
        if (!IgnoresRanges && request.Headers["Range"] is { } range && int.TryParse(range["bytes=".Length..^1], out int from))
            request.Answer(206, content[from..], [.. tag, $"Content-Range: bytes {from}-{content.Length - 1}/{content.Length}"]);
        else
            request.Answer(200, content, tag);
    }
}
