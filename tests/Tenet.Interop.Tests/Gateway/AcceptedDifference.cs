using System.Globalization;
using System.Text.RegularExpressions;
using Tenet.Interop.Tests.Comparison;

namespace Tenet.Interop.Tests.Gateway;

/// <summary>A way in which Tenet answers otherwise than etcd 3.5.30, on purpose.</summary>
/// <param name="Reason">Why.</param>
/// <param name="Covers">Whether a pair of answers (etcd's, then Tenet's) is of this kind.</param>
internal sealed partial record AcceptedDifference(string Reason, Func<GatewayRequest, GatewayAnswer, GatewayAnswer, bool> Covers)
{
    public static IReadOnlyList<AcceptedDifference> All { get; } =
    [
        new(
            "etcd 3.7 cancels a downgrade that is not under way without complaint",
            (request, etcd, tenet) => request.Path == "/v3/maintenance/downgrade" && Says(etcd, "no inflight downgrade job") && tenet.Status == 200),
        new(
            "the length of every single answer is told; Go's server tells it up to 2 KiB",
            (_, etcd, tenet) => etcd.Status == tenet.Status && etcd.Body == tenet.Body && etcd.Headers.Replace("; chunked", "; with length", StringComparison.Ordinal) == tenet.Headers),
        new(
            "etcd refuses unknown sort orders and targets since 3.6",
            (request, etcd, tenet) => request.Body.Contains("sort", StringComparison.Ordinal) && etcd.Status == 200 && Says(tenet, "etcdserver: invalid sort option")),
        new(
            "an unknown name of an enum is refused; this etcd takes the default",
            (_, etcd, tenet) => tenet.Status == 400 && UnknownName().IsMatch(tenet.Body) && !UnknownName().IsMatch(etcd.Body)),
        new(
            WatchHeaders.Reason,
            (request, etcd, tenet) => request.Path == "/v3/watch" && (etcd.Status, etcd.Headers) == (tenet.Status, tenet.Headers) && Start().Match(request.Body) is { Success: true } start
                && WatchHeaders.AreOnlyDifference(long.Parse(start.Groups[1].ValueSpan, CultureInfo.InvariantCulture), etcd.Body, tenet.Body)),
        new(
            "etcd proposes new URLs without a look at them, at which other members panic; here they are looked at first",
            (request, etcd, tenet) => request.Path == "/v3/cluster/member/update" && Says(etcd, "member not found") && Says(tenet, "given member URLs are invalid")),
        new(
            "whether authentication is on is told to everybody, as by etcd 3.7",
            (request, etcd, tenet) => request.Path == "/v3/auth/status" && etcd.Status == 400 && Says(tenet, "\"enabled\":true")),
        new(
            "the Maintenance service of etcd 3.5 refuses for want of rights with words and codes of its own",
            (request, etcd, tenet) => request.Path.StartsWith("/v3/maintenance/", StringComparison.Ordinal)
                && new[] { "user name is empty", "invalid auth token", "permission denied" }.Any(why => Says(etcd, $"\"auth: {why}") && Says(tenet, $"\"etcdserver: {why}"))),
        new(
            "etcd tells no compact revision with the hash of a revision below 0",
            (request, etcd, tenet) => request.Path == "/v3/maintenance/hashkv" && etcd.Status == tenet.Status
            && tenet.Body.Replace(",\"compact_revision\":\"-1\"", "", StringComparison.Ordinal) == etcd.Body),
        new(
            "a snapshot is as long as the database, which is not the same file",
            (request, etcd, tenet) => request.Path == "/v3/maintenance/snapshot" && etcd.Status == tenet.Status && etcd.Headers == tenet.Headers
                && FirstLine(etcd).StartsWith("{\"result\":{", StringComparison.Ordinal) && FirstLine(tenet).StartsWith("{\"result\":{", StringComparison.Ordinal)),
        new(
            "a stream whose deadline passes ends in etcd with whichever comes first, its gateway's clock or its server's reset",
            (_, etcd, tenet) => etcd.Body.Replace("stream terminated by RST_STREAM with error code: CANCEL", "context deadline exceeded", StringComparison.Ordinal) == tenet.Body
                && etcd.Headers == tenet.Headers && tenet.Body.Contains("\"code\":4", StringComparison.Ordinal)),
    ];

    [GeneratedRegex("invalid value for enum field [a-zA-Z]+: \\\\\"")]
    private static partial Regex UnknownName();

    [GeneratedRegex("\"start_revision\":\"([0-9]+)")]
    private static partial Regex Start();

    private static bool Says(GatewayAnswer answer, string text) => answer.Body.Contains(text, StringComparison.Ordinal);

    private static string FirstLine(GatewayAnswer answer) => answer.Body.Split('\n')[0];
}
