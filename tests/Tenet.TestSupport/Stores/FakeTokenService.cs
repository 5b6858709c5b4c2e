using System.Collections.Concurrent;
using System.Text;

namespace Tenet.TestSupport.Stores;

/// <summary>Microsoft Entra ID, a machine's metadata service and App Service's token service in one, on loopback. Azurite accepts its tokens until they expire.</summary>
internal sealed class FakeTokenService(TestPair? tls = null) : FakeServer(tls)
{
    private readonly ConcurrentQueue<string> _issued = [];

    /// <summary>How long it says that a token lasts.</summary>
    public TimeSpan Life { get; set; } = TimeSpan.FromHours(1);

    /// <summary>How long a token really lasts, if that differs.</summary>
    public TimeSpan? RealLife { get; set; }

    public string[] Issued => [.. _issued];

    public static string TokenUntil(DateTimeOffset end)
    {
        long begin = DateTimeOffset.UtcNow.ToUnixTimeSeconds() - 60;
        string claims = $$"""{"aud":"https://storage.azure.com","iss":"https://sts.windows.net/t/","iat":{{begin}},"nbf":{{begin}},"exp":{{end.ToUnixTimeSeconds()}},"jti":"{{Guid.NewGuid()}}"}""";
        return string.Join('.', new[] { """{"alg":"RS256","typ":"JWT"}""", claims, "unsigned" }.Select(Base64Url));

        // The client's tests also run on .NET 8, which has no such encoder.
        static string Base64Url(string part) => Convert.ToBase64String(Encoding.UTF8.GetBytes(part)).TrimEnd('=').Replace('+', '-').Replace('/', '_');
    }

    /// <summary>Each service writes the time of expiry in its own way.</summary>
    protected override void Serve(FakeRequest request)
    {
        request.Body();
        (long seconds, DateTimeOffset now) = ((long)Life.TotalSeconds, DateTimeOffset.UtcNow);
        bool isForStorage = request.Form["scope"] == "https://storage.azure.com/.default" || request.Query["resource"] == "https://storage.azure.com/";
        string? expiry = (request.Method, request.Query["api-version"]) switch
        {
            ("POST", _) when request.Form["grant_type"] == "client_credentials" => $"\"expires_in\":{seconds}",
            ("GET", "2018-02-01") when request.Headers["Metadata"] == "true" => $"\"expires_in\":\"{seconds}\"",
            ("GET", "2019-08-01") when request.Headers["X-IDENTITY-HEADER"] is not null => $"\"expires_on\":\"{now.ToUnixTimeSeconds() + seconds}\"",
            _ => null,
        };
        if (expiry is null || !isForStorage)
        {
            request.Answer(400, """{"error":"invalid_request"}""");
            return;
        }

        string token = TokenUntil(now + (RealLife ?? Life));
        _issued.Enqueue(token);
        request.Answer(200, $$"""{"token_type":"Bearer",{{expiry}},"access_token":"{{token}}"}""");
    }
}
