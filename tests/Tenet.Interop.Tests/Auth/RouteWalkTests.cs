using System.Net;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Tenet.Json;
using Tenet.Protocol.Calls;

namespace Tenet.Interop.Tests.Auth;

/// <summary>
/// Walks the table of routes at every port. A member does not start with a page or method that has no row, and its peer port serves no path without one.
/// </summary>
public sealed class RouteWalkTests
{
    /// <summary>Has valid arguments for every method, so that only the missing right can refuse it. <c>aw==</c> is <c>k</c>.</summary>
    private const string Request = """
        {"key":"aw==","name":"aw==","TTL":600,"revision":1,"depth":1,"limit":1,"peerURLs":["http://127.0.0.1:1"],"leader":{"name":"aw==","key":"aw=="},
         "create_request":{"key":"aw==","start_revision":1},"success":[{"request_put":{"key":"aw=="}}],"password":"p"}
        """;

    private static readonly string[] Denials = ["user name is empty", "invalid auth token", "revision of auth store is old"];
    private static readonly JsonParser Parser = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));

    private static readonly Route[] Calls = [.. Routes.Methods];

    private readonly List<string> _served = [];

    private static IEnumerable<Route> Guarded => Calls.Where(static route => route.Right != Right.Anyone);

    /// <summary>Every row, and every path of the JSON gateway.</summary>
    private static IEnumerable<string> Paths => Calls.Concat(Routes.Others).Concat(Routes.Peers).Select(static route => route.Path).Concat(GatewayBindings.ByPath.Keys).Append("/").Distinct();

    [LinuxTheory]
    [Trait("Run", "Long")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_route_of_any_port_serves_a_stranger_a_foreign_page_or_a_withdrawn_user(bool onlyCertificates)
    {
        await using Doors doors = new(onlyCertificates);
        await doors.StartAsync();
        using HttpClient valid = doors.Client(doors.Valid);
        string client = doors.Urls["client"];
        await JsonAsync(valid, client + "/v3/kv/put", """{"key":"aw==","value":"c2VjcmV0"}""");
        await JsonAsync(valid, client + "/v3/lease/grant", """{"ID":5,"TTL":3600}""");
        await JsonAsync(valid, client + "/v3/election/campaign", """{"name":"aw==","lease":5,"value":"c2VjcmV0"}""");

        string? root = onlyCertificates ? await WalkCertificatesAsync(doors) : await WalkUsersAsync(doors, valid);
        foreach ((string door, string url) in doors.Urls)
        {
            foreach (string path in Paths)
            {
                // The browser has the certificate, and the page has learnt a token and the console's secret.
                foreach (HttpMethod method in (HttpMethod[])[HttpMethod.Options, HttpMethod.Post])
                    await ExpectAsync(HttpStatusCode.Forbidden, valid, method, url + (door == "console" ? doors.Secret.TrimEnd('/') : "") + path, root, "http://other.example");
                if (door == "console")
                    await ExpectAsync(HttpStatusCode.Forbidden, valid, HttpMethod.Post, url + path, token: null, origin: null);
            }
        }

        Assert.True(_served.Count == 0, string.Join('\n', _served));
        Assert.Contains("\"revision\":\"3\"", await JsonAsync(valid, client + "/v3/kv/range", """{"key":"aw=="}""", root));
        string[] audited = onlyCertificates ? ["tls/clients", "tls/metrics", "tls/peers"] : [.. Guarded.Select(static route => (((MethodRoute)route).StandsFor ?? route).Path), "/console/files/read"];
        await Eventually.TrueAsync("the audit log has the denials", () => !audited.Append("/v3/kv/put").Except(DeniedIn(doors.AuditLog)).Any());
    }

    private static IEnumerable<string> DeniedIn(string file) =>
        from text in File.ReadAllText(file).Split('\n').SkipLast(1)
        let line = JsonElement.Parse(text)
        where line.TryGetProperty("outcome", out JsonElement outcome) && outcome.ValueEquals("denied")
        select line.GetProperty("method").GetString();

    private static HttpRequestMessage Http(HttpMethod method, string url, string body, string? token)
    {
        HttpRequestMessage request = new(method, url) { Content = new StringContent(body) };
        if (token is not null)
            request.Headers.TryAddWithoutValidation("Authorization", token);
        return request;
    }

    private static async Task<string> JsonAsync(HttpClient http, string url, string body, string? token = null)
    {
        using HttpRequestMessage request = Http(HttpMethod.Post, url, body, token);
        using HttpResponseMessage response = await http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{url}: {text}");
        return text;
    }

    private static HttpRequestMessage Grpc(string url, Route route, string? token) => GrpcClient.Request(
        url + route.Path, new ByteArrayContent(GrpcClient.Frame(Parser.Parse(Request, GatewayBindings.Methods[route.Path].InputType))), token is null ? [] : [("token", token)]);

    /// <summary>Gets the status and the body of an answer. A watch is read up to its first response.</summary>
    private static async Task<string> AnswerAsync(HttpClient http, HttpRequestMessage request)
    {
        using HttpRequestMessage sent = request;
        using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        if (request.RequestUri!.AbsolutePath.EndsWith("/watch", StringComparison.OrdinalIgnoreCase))
        {
            byte[] first = new byte[4096];
            int length = await (await response.Content.ReadAsStreamAsync()).ReadAtLeastAsync(first, 6, throwOnEndOfStream: false).AsTask().WaitAsync(Eventually.Limit);
            return length > 0 ? Encoding.UTF8.GetString(first, 0, length) : GrpcClient.StatusOf(response).Text;
        }

        string body = await response.Content.ReadAsStringAsync().WaitAsync(Eventually.Limit);
        return request.Version == HttpVersion.Version20 ? body + GrpcClient.StatusOf(response).Text : body;
    }

    /// <returns>A token of root.</returns>
    private async Task<string> WalkUsersAsync(Doors doors, HttpClient http)
    {
        string client = doors.Urls["client"];
        foreach (string user in (string[])["root", "changed", "deleted"])
        {
            await JsonAsync(http, client + "/v3/auth/user/add", $$"""{"name":"{{user}}","password":"p"}""");
            await JsonAsync(http, client + "/v3/auth/user/grant", $$"""{"user":"{{user}}","role":"root"}""");
        }

        await JsonAsync(http, client + "/v3/auth/enable", "{}");
        async Task<string> LogInAsync(string user) =>
            JsonElement.Parse(await JsonAsync(http, client + "/v3/auth/authenticate", $$"""{"name":"{{user}}","password":"p"}""")).GetProperty("token").GetString()!;
        (string changed, string deleted) = (await LogInAsync("changed"), await LogInAsync("deleted"));
        await JsonAsync(http, client + "/v3/auth/user/changepw", """{"name":"changed","password":"new"}""", await LogInAsync("root"));
        await JsonAsync(http, client + "/v3/auth/user/delete", """{"name":"deleted"}""", await LogInAsync("root"));
        string member = JsonElement.Parse(await JsonAsync(http, client + "/v3/maintenance/status", "{}", await LogInAsync("root"))).GetProperty("leader").GetString()!;

        foreach ((string caller, string? token) in new[] { ("stranger", null), ("changed", changed), ("deleted", deleted) })
        {
            foreach (Route route in Guarded)
            {
                // The proxy has none of Tenet's own services.
                foreach (string door in route.Path.StartsWith("/tenetpb.", StringComparison.Ordinal) ? ["client", "gateway"] : (string[])["client", "proxy", "gateway"])
                    await DeniedAsync(caller, route, http, Grpc(doors.Urls[door], route, token));
                if (route != Routes.MemberList && !(await AnswerAsync(http, Grpc(doors.Urls["peer"], route, token))).StartsWith("unknown ", StringComparison.Ordinal))
                    _served.Add($"{caller} at the peer port: {route.Path}");
                foreach (string path in GatewayBindings.ByPath.Where(binding => binding.Value == route.Path).Select(static binding => binding.Key))
                    await DeniedAsync(caller, route, http, Http(HttpMethod.Post, client + path, Request, token));
            }

            string[] pages = ["/console/files/read", "/console/files/write", "/console/undo/history", "/console/undo/write", "/console/verdict", $"/console/at/{member}/v3/tenet/usage/top"];
            foreach (string path in pages)
            {
                HttpRequestMessage request = Http(HttpMethod.Post, client + path, "{}", token);
                request.Headers.Add("Tenet-Console", "1");
                await DeniedAsync(caller, Routes.Others.Require(path), http, request);
            }

            foreach (string door in (string[])["client", "metrics", "proxy"])
            {
                if ((await AnswerAsync(http, Http(HttpMethod.Get, doors.Urls[door] + "/metrics", "", token))).Contains("user:root", StringComparison.Ordinal))
                    _served.Add($"{caller} sees names in the metrics of {door}");
            }
        }

        return await LogInAsync("root");
    }

    private async Task<string?> WalkCertificatesAsync(Doors doors)
    {
        using HttpClient stranger = doors.Client(pair: null);
        using HttpClient withdrawn = doors.Client(doors.Lost);
        string[] urls = [.. doors.Urls.Values.Where(static url => url.StartsWith("https", StringComparison.Ordinal))];
        foreach (string url in urls)
            await AnswerAsync(withdrawn, Http(HttpMethod.Get, url + "/version", "", token: null));
        doors.Revoke();
        foreach (string url in urls)
        {
            await Eventually.TrueAsync($"{url} ends the open connection", async _ => await IsCutAsync(withdrawn, Http(HttpMethod.Get, url + "/version", "", token: null)));
            foreach ((string caller, HttpClient http) in new[] { ("stranger", stranger), ("revoked", withdrawn) })
            {
                foreach (HttpRequestMessage request in Paths.Select(path => Http(HttpMethod.Post, url + path, Request, token: null)).Concat(Calls.Select(route => Grpc(url, route, token: null))))
                {
                    if (!await IsCutAsync(http, request))
                        _served.Add($"{caller} at {request.RequestUri}");
                }
            }
        }

        return null;

        static async Task<bool> IsCutAsync(HttpClient http, HttpRequestMessage request) => await Record.ExceptionAsync(() => AnswerAsync(http, request)) is HttpRequestException;
    }

    private async Task DeniedAsync(string caller, Route route, HttpClient http, HttpRequestMessage request)
    {
        string answer = await AnswerAsync(http, request);

        // As in etcd, Observe ends without a word, and a deleted user is told so where root is needed.
        bool isDenied = Denials.Any(denial => answer.Contains(denial, StringComparison.Ordinal))
            || (route == Routes.Observe && answer.Length == 0)
            || (caller == "deleted" && answer.Contains("user name not found", StringComparison.Ordinal));
        if (!isDenied)
            _served.Add($"{caller} at {request.RequestUri}: {answer}");
    }

    private async Task ExpectAsync(HttpStatusCode status, HttpClient http, HttpMethod method, string url, string? token, string? origin)
    {
        using HttpRequestMessage request = Http(method, url, "{}", token);
        request.Headers.Add(origin is null ? "Tenet-Console" : "Origin", origin ?? "1");
        using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        if (response.StatusCode != status)
            _served.Add($"{method} {url} from {origin ?? "a stranger"}: {response.StatusCode}");
    }
}
