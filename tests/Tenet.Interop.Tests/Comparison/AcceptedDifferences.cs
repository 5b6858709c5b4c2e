using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Interop.Tests.Comparison;

/// <summary>Where Tenet and etcd differ, mostly because Tenet answers as 3.7 does. Whatever is not here must be equal.</summary>
internal static class AcceptedDifferences
{
    private const string Denied = "7 etcdserver: permission denied";

    /// <summary>Refusals that differ, to the letter, each with the last release of etcd that has the difference.</summary>
    private static readonly (string UpTo, string Method, string Etcd, string Tenet, string Reason)[] All =
    [
        ("3.7", "KV/Put", "3 etcdserver: request is too large", "3 etcdserver: user name is empty", "Tenet asks for the right before it measures the request; etcd when it applies it"),
        ("3.7", "KV/Put", "3 etcdserver: request is too large", "7 etcdserver: permission denied", "as above"),
        ("3.5", "Maintenance/", "2 auth: user name is empty", "3 etcdserver: user name is empty", "3.7 answers with the code that the refusal has elsewhere"),
        ("3.5", "Maintenance/", "2 auth: invalid auth token", "16 etcdserver: invalid auth token", "as above"),
        ("3.5", "Maintenance/", "2 auth: permission denied", "7 etcdserver: permission denied", "as above"),
    ];

    /// <summary>Why this difference is right, or null.</summary>
    public static string? Reason(ServerBinary reference, Exchange exchange, string etcd, string tenet)
    {
        foreach ((string upTo, string method, string expected, string actual, string reason) in All)
        {
            if (!IsUpTo(upTo))
                continue;
            if (exchange.Method.StartsWith(method, StringComparison.Ordinal) && etcd == expected && tenet == actual)
                return reason;
        }

        return exchange.Method switch
        {
            "Watch/Watch" when WatchHeaders.AreOnlyDifference(exchange.StartRevision, etcd, tenet) => WatchHeaders.Reason,
            "KV/Txn" when tenet == $"3 {ArgumentErrors.UnknownCompare.Message}" && ((TxnRequest)exchange.Requests(new Learned())[0]).Compare.Any(IsUnknown) =>
                "etcd lets a compare hold that it does not understand",
            _ when !IsUpTo(exchange.Method == "Auth/AuthStatus" ? "3.6" : "3.5") => null,
            "KV/Range" when tenet == "3 etcdserver: invalid sort option" && !Enum.IsDefined(((RangeRequest)exchange.Requests(new Learned())[0]).SortOrder) =>
                "3.7 refuses an unknown sort order, whoever asks; 3.5 takes it for ascending",
            "Maintenance/Status" when etcd == Denied && IsAnswerWith(tenet, "\"leader\":") =>
                "3.7 tells the status to every user who is known; 3.5 to root alone",
            "Auth/AuthStatus" when etcd is Denied or "3 etcdserver: user name is empty" && IsAnswerWith(tenet, "\"enabled\":true") =>
                "3.7 tells everybody whether authentication is on; 3.5 and 3.6 root alone",
            "Maintenance/Downgrade" when etcd == "9 etcdserver: no inflight downgrade job" && IsAnswerWith(tenet, "\"version\":") =>
                "3.7 cancels what is not under way without complaint",
            "Cluster/MemberUpdate" or "Cluster/MemberList" when etcd == tenet.Replace(":33802\"],\"isLearner\":true", ":33802\"]", StringComparison.Ordinal) =>
                "3.5 forgets that a member whose URLs are updated is a learner; 3.7 does not",
            _ => null,
        };

        bool IsUpTo(string release) => string.CompareOrdinal(reference.EtcdRelease, release) <= 0;
    }

    private static bool IsUnknown(Compare compare) => !Enum.IsDefined(compare.Target) || !Enum.IsDefined(compare.Result);

    /// <summary>True for one message with this field, and the status OK.</summary>
    private static bool IsAnswerWith(string answer, string field) => answer.Split('\n') is [string message, "0 "] && message.Contains(field, StringComparison.Ordinal);
}
