using System.Collections.Concurrent;
using System.Security;
using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;

namespace Tenet.TestSupport.Stores;

/// <summary>
/// One container of Azure Blob Storage, on loopback. It checks no credentials. It does what Azure documents and Azurite lacks: pages without names,
/// directories in a listing, and immutable blobs.
/// </summary>
internal sealed class FakeAzure(TestPair? tls = null) : FakeServer(tls)
{
    private readonly ConcurrentDictionary<(string Blob, string Id), byte[]> _blocks = [];

    public ConcurrentDictionary<string, byte[]> Blobs { get; } = [];

    /// <summary>True to refuse every change of a blob that exists.</summary>
    public bool IsImmutable { get; set; }

    public static void Refuse(FakeRequest request, int status, string code, string message = "refused") =>
        request.Answer(status, $"<Error><Code>{code}</Code><Message>{message}\nRequestId:1</Message></Error>", $"x-ms-error-code: {code}");

    protected override void Serve(FakeRequest request)
    {
        byte[] body = request.Body();
        switch (request.Method, request.Query["comp"])
        {
            case ("GET", "list"):
                List(request);
                break;
            case ("GET" or "DELETE", _) when !Blobs.ContainsKey(request.Key):
                Refuse(request, 404, "BlobNotFound");
                break;
            case ("GET", _):
                Download(request, Blobs[request.Key]);
                break;
            case var _ when IsImmutable && Blobs.ContainsKey(request.Key):
                Refuse(request, 409, "BlobImmutableDueToPolicy");
                break;
            case ("DELETE", _):
                Blobs.TryRemove(request.Key, out _);
                request.Answer(202);
                break;
            case (_, "block"):
                _blocks[(request.Key, request.Query["blockid"]!)] = body;
                request.Answer(201);
                break;
            case (_, "blocklist"):
                Blobs[request.Key] = [.. XElement.Parse(Encoding.UTF8.GetString(body)).Elements().SelectMany(block => _blocks[(request.Key, block.Value)])];
                request.Answer(201);
                break;
            default:
                Blobs[request.Key] = body;
                request.Answer(201);
                break;
        }
    }

    private static void Download(FakeRequest request, byte[] content)
    {
        string tag = $"ETag: \"{Convert.ToHexString(SHA256.HashData(content))}\"";
        if (request.Headers["Range"] is { } range && int.TryParse(range["bytes=".Length..^1], out int from))
            request.Answer(206, content[from..], tag, $"Content-Range: bytes {from}-{content.Length - 1}/{content.Length}");
        else
            request.Answer(200, content, tag);
    }

    private static string Entry(string name, string type) => $"<Blob><Name>{SecurityElement.Escape(name)}</Name><Properties><ResourceType>{type}</ResourceType></Properties></Blob>";

    /// <summary>The marker is the number of names that were given. The first page has none.</summary>
    private void List(FakeRequest request)
    {
        string prefix = request.Query["prefix"] ?? "";
        string[] all = [.. Blobs.Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];
        int given = int.Parse(request.Query["marker"] ?? "0", null);
        string[] page = request.Query["marker"] is null ? [] : [.. all.Skip(given).Take(int.Parse(request.Query["maxresults"]!, null))];
        IEnumerable<string> directories = page.Where(static name => name.Contains('/', StringComparison.Ordinal)).Select(static name => name[..name.LastIndexOf('/')]).Distinct();
        string entries = string.Concat(directories.Select(static name => Entry(name, "directory")).Concat(page.Select(static name => Entry(name, "file"))));
        string next = given + page.Length < all.Length ? $"<NextMarker>{given + page.Length}</NextMarker>" : "<NextMarker />";
        request.Answer(200, $"\uFEFF<?xml version=\"1.0\" encoding=\"utf-8\"?><EnumerationResults><Blobs>{entries}</Blobs>{next}</EnumerationResults>");
    }
}
