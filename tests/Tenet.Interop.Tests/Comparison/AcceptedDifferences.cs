using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Comparison;

/// <summary>Where Tenet and etcd differ, mostly because Tenet answers as 3.7 does. Whatever is not here must be equal.</summary>
internal static class AcceptedDifferences
{
    /// <summary>Each difference names the last release of etcd that has it.</summary>
    private static readonly (string UpTo, string Method, string Etcd, string Tenet, string Reason)[] All =
    [
        ("3.5", "KV/Range", "", "3 etcdserver: invalid sort option", "3.7 refuses a sort order that there is none, whoever asks; 3.5 takes it for ascending"),
        ("3.7", "KV/Put", "3 etcdserver: request is too large", "3 etcdserver: user name is empty", "Tenet asks for the right before it measures the request; etcd when it applies it"),
        ("3.7", "KV/Put", "3 etcdserver: request is too large", "7 etcdserver: permission denied", "as above"),
        ("3.5", "Maintenance/", "2 auth: user name is empty", "3 etcdserver: user name is empty", "3.7 answers with the code that the refusal has elsewhere"),
        ("3.5", "Maintenance/", "2 auth: invalid auth token", "16 etcdserver: invalid auth token", "as above"),
        ("3.5", "Maintenance/", "2 auth: permission denied", "7 etcdserver: permission denied", "as above"),
        ("3.5", "Maintenance/Status", "7 etcdserver: permission denied", "0 ", "3.7 tells the status to every user who is known; 3.5 to root alone"),
        ("3.6", "Auth/AuthStatus", "3 etcdserver: user name is empty", "0 ", "3.7 tells everybody whether authentication is on; 3.5 and 3.6 root alone"),
        ("3.6", "Auth/AuthStatus", "7 etcdserver: permission denied", "0 ", "as above"),
        ("3.5", "Maintenance/Downgrade", "9 etcdserver: no inflight downgrade job", "0 ", "3.7 cancels what is not under way without complaint"),
        ("3.5", "Cluster/MemberUpdate", "0 ", "0 ", "3.5 forgets that a member whose URLs are updated is a learner; 3.7 does not"),
        ("3.5", "Cluster/MemberList", "0 ", "0 ", "as above"),
    ];

    /// <summary>Why this difference is right, or null.</summary>
    public static string? Reason(ServerBinary reference, Exchange exchange, string etcd, string tenet)
    {
        foreach ((string upTo, string method, string expected, string actual, string reason) in All)
        {
            if (string.CompareOrdinal(reference.EtcdRelease, upTo) > 0)
                continue;
            if (exchange.Method.StartsWith(method, StringComparison.Ordinal) && etcd.EndsWith(expected, StringComparison.Ordinal) && tenet.EndsWith(actual, StringComparison.Ordinal))
                return reason;
        }

        return null;
    }
}
