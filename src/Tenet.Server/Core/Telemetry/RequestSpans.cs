using System.Diagnostics;
using Tenet.Foundation.Guests;

namespace Tenet.Server.Telemetry;

/// <summary>
/// Records the phases of a replicated request as child spans of the caller's span: <c>queue</c> (waiting for Raft's turn), <c>propose</c> (from there
/// to the log), <c>sync</c>, <c>commit</c> (until a majority has it) and <c>apply</c>. The sender of the answer adds <c>send</c>. Without
/// <c>--enable-distributed-tracing</c> there is no listener, and a request costs one read of a static field.
/// </summary>
internal static class RequestSpans
{
    private static readonly SpanSource Source = new("Tenet.Member", MemberOptions.ServerVersion);

    /// <summary>True if there is a listener for spans.</summary>
    public static bool AreHeard => Source.IsHeard;

    /// <summary>The parent for a request's spans; null if the request is not traced.</summary>
    public static TraceSpan? Parent => AreHeard ? TraceSpan.Current : null;

    /// <summary>Starts a child of the current span, which ends when it is disposed; null if the request is not traced.</summary>
    public static TraceSpan? Begin(string name) => Parent?.Child(Source, name, DateTime.UtcNow);

    /// <summary>Writes the spans of a request that was applied as this entry. Only within <see cref="TraceSpan.IfRecorded"/>.</summary>
    /// <param name="parent">The parent span.</param>
    /// <param name="clock">The clock of the timestamps.</param>
    /// <param name="index">The entry.</param>
    /// <param name="times">When it was synced and committed.</param>
    /// <param name="arrivedAt">When the request came.</param>
    /// <param name="proposedAt">When Raft took it.</param>
    /// <param name="applyStartedAt">When its application began.</param>
    /// <param name="appliedAt">When that ended.</param>
    public static void Write(
        ActivityContext parent, TimeProvider clock, ulong index, EntryTimes times, long arrivedAt, long proposedAt, long applyStartedAt, long appliedAt)
    {
        DateTime now = clock.GetUtcNow().UtcDateTime;
        long stamp = clock.GetTimestamp();
        void Span(string name, long from, long to)
        {
            using Activity? span = Source.Start(name, ActivityKind.Internal, parent, now - clock.GetElapsedTime(from, stamp));
            span?.SetTag("etcd.raft.index", (long)index);
            span?.SetEndTime(now - clock.GetElapsedTime(Math.Max(from, to), stamp));
        }

        ((long From, long To)? sync, long? committedAt) = times.Of(index);
        Span("queue", arrivedAt, proposedAt);
        if (sync is { } synced)
        {
            Span("propose", proposedAt, synced.From);
            Span("sync", synced.From, synced.To);
        }

        // A majority of others may have it before this member's disk.
        if (committedAt is { } committed)
            Span("commit", sync is { } before && before.To < committed ? before.To : proposedAt, committed);
        Span("apply", applyStartedAt, appliedAt);
    }
}
