namespace Tenet.TestSupport.Stores;

/// <summary>Stands before a real server, so that a test can lose or refuse its answers. It changes nothing that a signature covers.</summary>
internal sealed class Relay(Uri server, HttpClient http, TestPair? tls = null) : FakeServer(tls)
{
    private static readonly string[] OfConnection = ["Connection", "Content-Length", "Expect", "Keep-Alive", "Transfer-Encoding"];

    protected override void Serve(FakeRequest request)
    {
        Uri url = new(server.GetLeftPart(UriPartial.Authority) + request.Target, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using HttpRequestMessage forwarded = new(new HttpMethod(request.Method), url) { Content = request.Headers["Content-Length"] is null ? null : new ByteArrayContent(request.Body()) };
        foreach (string name in request.Headers.AllKeys.OfType<string>().Except(OfConnection, StringComparer.OrdinalIgnoreCase))
        {
            if (!forwarded.Headers.TryAddWithoutValidation(name, request.Headers[name]))
                forwarded.Content?.Headers.TryAddWithoutValidation(name, request.Headers[name]);
        }

        using HttpResponseMessage answer = http.Send(forwarded);
        using MemoryStream body = new();
        answer.Content.ReadAsStream().CopyTo(body);
        var headers = answer.Headers.NonValidated.Concat(answer.Content.Headers.NonValidated).Where(static header => !OfConnection.Contains(header.Key, StringComparer.OrdinalIgnoreCase));
        request.Answer((int)answer.StatusCode, body.ToArray(), [.. headers.Select(static header => $"{header.Key}: {header.Value}")]);
    }
}
