using System.Globalization;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Tenet.Rpc.Http;

/// <summary>
/// Redirects a path with doubled slashes or dot segments to the clean path, as Go's HTTP server does for etcd. For example, a base URL that ends in a
/// slash turns <c>/health</c> into <c>//health</c>.
/// </summary>
internal static class CleanPath
{
    private const string Unescaped = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.~$&+,/:;=@";

    /// <summary>Gets the redirect to the clean path; null if the path is clean.</summary>
    /// <param name="method">The request's method.</param>
    /// <param name="target">The request's target as it was sent: a path or a whole URL.</param>
    public static EndpointReply? Redirect(string method, string target)
    {
        if (!target.Contains("//", StringComparison.Ordinal) && !target.Contains("/.", StringComparison.Ordinal) && !target.Contains('%', StringComparison.Ordinal))
            return null;
        int query = target.IndexOf('?', StringComparison.Ordinal);
        string path = query < 0 ? target : target[..query];
        if (!path.StartsWith('/'))
        {
            int authority = path.IndexOf("://", StringComparison.Ordinal);
            int start = authority < 0 ? -1 : path.IndexOf('/', authority + 3);
            if (start < 0)
                return null;
            path = path[start..];
        }

        path = Uri.UnescapeDataString(path);
        string clean = Clean(path);
        if (clean == path)
            return null;
        string location = Escape(clean) + (query < 0 ? "" : target[query..]);
        EndpointReply reply = HttpMethods.IsGet(method) || HttpMethods.IsHead(method)
            ? new(301, "text/html; charset=utf-8", Encoding.UTF8.GetBytes($"<a href=\"{WebUtility.HtmlEncode(location)}\">Moved Permanently</a>.\n\n"))
            : new(301, "", default);
        return reply with { Location = location };
    }

    /// <summary>Removes empty elements and resolves <c>.</c> and <c>..</c>. A trailing slash stays.</summary>
    private static string Clean(string path)
    {
        List<string> elements = [];
        foreach (string element in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (element == "..")
                elements.RemoveRange(Math.Max(elements.Count - 1, 0), Math.Min(elements.Count, 1));
            else if (element != ".")
                elements.Add(element);
        }

        return "/" + string.Join('/', elements) + (elements.Count > 0 && path.EndsWith('/') ? "/" : "");
    }

    private static string Escape(string path)
    {
        StringBuilder escaped = new();
        foreach (byte letter in Encoding.UTF8.GetBytes(path))
        {
            if (Unescaped.Contains((char)letter, StringComparison.Ordinal))
                escaped.Append((char)letter);
            else
                escaped.Append(CultureInfo.InvariantCulture, $"%{letter:X2}");
        }

        return escaped.ToString();
    }
}
