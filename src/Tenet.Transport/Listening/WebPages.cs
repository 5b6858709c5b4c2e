using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Tenet.Transport.Listening;

/// <summary>Tells the requests of web pages from those of programs, by headers that a page cannot remove (docs/spec/api.md, 4.6).</summary>
internal static class WebPages
{
    /// <summary>The origin of the page that may have sent a request; empty if no page can read its answer or has changed anything by it.</summary>
    /// <remarks>
    /// A browser names no origin when a page reads from its own, and without TLS that may be another site's name (DNS rebinding). Such a request has
    /// <c>Accept-Language</c>, and lacks the <c>Sec-Fetch-Mode</c> that Node.js sends with it: browsers keep that for secure addresses.
    /// </remarks>
    public static string OriginOf(string method, IHeaderDictionary headers, bool isTls)
    {
        if (headers.Origin.Count > 0)
            return headers.Origin.ToString();
        bool isPlainRead = !isTls && (HttpMethods.IsGet(method) || HttpMethods.IsHead(method));
        return isPlainRead && headers.ContainsKey(HeaderNames.AcceptLanguage) && !headers.ContainsKey("Sec-Fetch-Mode") ? $"http://{headers.Host}" : "";
    }
}
