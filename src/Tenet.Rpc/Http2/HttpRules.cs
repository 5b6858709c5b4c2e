using System.Globalization;

namespace Tenet.Rpc.Http2;

/// <summary>
/// The rules of RFC 9113, 8.1 to 8.3, that <see cref="RequestHead"/> does not check. A proxy in front may read a request that breaks them differently
/// than the member does.
/// </summary>
internal static class HttpRules
{
    /// <summary>True if the request is well-formed.</summary>
    /// <param name="head">Its header block.</param>
    /// <param name="hasBody">False if the header block ends the stream.</param>
    /// <param name="bodyBytes">The length that its body must have; null if it declares none.</param>
    public static bool Allow(RequestHead head, bool hasBody, out long? bodyBytes)
    {
        bodyBytes = null;
        if (!HasTarget(head))
            return false;
        string? host = head.Authority;
        foreach (HeaderField field in head.Fields)
        {
            bool isAllowed = field.Name switch
            {
                // 8.2.2.
                "transfer-encoding" or "keep-alive" or "proxy-connection" or "upgrade" => false,
                "te" => field.Value.Equals("trailers", StringComparison.OrdinalIgnoreCase),
                "content-length" => TakeLength(field.Value, ref bodyBytes),
                // 8.3.1.
                "host" => field.Value.Equals(host ??= field.Value, StringComparison.OrdinalIgnoreCase),
                // 8.2.1.
                _ => field.Value.AsSpan().Trim(" \t").Length == field.Value.Length,
            };
            if (!isAllowed)
                return false;
        }

        // 8.1.1.
        return hasBody || bodyBytes is null or 0;
    }

    /// <summary>8.3.1. CONNECT has no target, and no page answers it.</summary>
    private static bool HasTarget(RequestHead head) =>
        head is { Method.Length: > 0, Scheme: "http" or "https" }
        && (head.Path is ['/', ..] || head is { Method: "OPTIONS", Path: "*" })
        && head.Authority?.Contains('@', StringComparison.Ordinal) != true;

    private static bool TakeLength(string text, ref long? bodyBytes) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long length) && length == (bodyBytes ??= length);
}
