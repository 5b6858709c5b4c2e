namespace Tenet.Interop.Tests.Ends;

/// <summary>Where a call ends otherwise than with etcd 3.5.30, and why that is right. Whatever is not here must be equal.</summary>
internal static class AcceptedEnds
{
    private const string Stopped = "14 etcdserver: server stopped";
    private const string Overdue = "4 context deadline exceeded";
    private const string Unparsable = "13 grpc: failed to unmarshal the received message: proto: cannot parse invalid wire-format data";
    private const string Complete = "0 ";

    /// <summary>The first entry that matches applies: Row as a prefix, Etcd and Tenet as suffixes. An empty text matches everything.</summary>
    private static readonly (string Row, string Etcd, string Tenet, string Reason)[] All =
    [
        ("deadline: ", "reset 8", Overdue, "etcd resets the stream; a client has ended the call by its own clock, and says DEADLINE_EXCEEDED either way"),
        ("no quorum, a deadline: ", "reset 8", Overdue, "as above"),
        ("no quorum, a deadline: Lease/LeaseTimeToLive", "14 etcdserver: no leader", Overdue, "as above"),
        ("deadline: health.v1.Health/Watch", "1 Stream has ended.", Overdue, "as above, if etcd's service hears of it before its transport"),
        ("no quorum, a deadline: ", "4 stream terminated by RST_STREAM with error code: CANCEL", Overdue, "as above: etcd's gateway is a client of it"),
        ("deadline: ", "4 stream terminated by RST_STREAM with error code: CANCEL", Overdue, "as above, if etcd's reset comes before its gateway's own timer"),
        ("orderly stop: ", OpenCall.Closed, Stopped, "UNAVAILABLE to a client either way; Tenet says why"),
        ("orderly stop: ", "14 error reading from server: EOF", Stopped, "as above: etcd's gateway is a client of it"),
        ("removed: ", OpenCall.Closed, Stopped, "as above"),
        ("removed: ", "14 error reading from server: EOF", Stopped, "as above"),
        ("a message that is none: ", "unexpected EOF", Unparsable, "the same code; what is wrong with the bytes is said in the words of 3.7's library"),
        ("a message that is none: ", "proto: wrong wireType = 2 for field ID", Unparsable, "as above"),
        ("no quorum, orderly stop: ", "", OpenCall.Closed, "etcd waits for its calls when it stops, Tenet for two seconds; UNAVAILABLE to a client"),
        ("no quorum, orderly stop: ", "", Stopped, "as above"),
        ("no quorum, orderly stop: Cluster/MemberAdd", "", "14 etcdserver: unhealthy cluster", "UNAVAILABLE to a client either way; it may be refused before the stop comes"),
        ("quorum lost, wants a leader: health.v1.Health/Watch", "1 Stream has ended.", OpenCall.GoesOn, "health is the member's own; clients give up after CANCELLED"),
    ];

    /// <summary>Why this difference is right, or null.</summary>
    public static string? Reason(string row, string etcd, string tenet)
    {
        // Only a snapshot stream finishes by itself, and that races with the event under test.
        if (row.Contains("Maintenance/Snapshot", StringComparison.Ordinal) && (tenet == Complete || (etcd == Complete && IsEndByEvent(tenet))))
            return "the last of the snapshot was sent before the end came";
        foreach ((string begin, string theirs, string ours, string reason) in All)
        {
            if (row.StartsWith(begin, StringComparison.Ordinal) && etcd.EndsWith(theirs, StringComparison.Ordinal) && tenet.EndsWith(ours, StringComparison.Ordinal))
                return reason;
        }

        return null;
    }

    private static bool IsEndByEvent(string end) => end is Stopped or Overdue or OpenCall.Closed or "14 etcdserver: no leader";
}
