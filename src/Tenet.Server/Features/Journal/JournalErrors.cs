using Tenet.Protocol.Errors;

namespace Tenet.Server.Features.Journal;

/// <summary>The refusals of calls about the times of revisions, and about changes.</summary>
internal static class JournalErrors
{
    /// <summary>The program that hosts this member does not record when revisions were written. Name a revision, or ask another member.</summary>
    public static EtcdError NoTimes { get; } = new(StatusCode.Unimplemented, "this member keeps no times of revisions");

    /// <summary>The request asks for the times of too many revisions. Split it.</summary>
    public static EtcdError TooManyRevisions(int limit, int count) =>
        new(StatusCode.InvalidArgument, $"a request may have {limit} revisions, and this one has {count}");

    /// <summary>A <c>History/RevisionAt</c> request names no valid time. Set one of the two fields.</summary>
    public static EtcdError NoMoment { get; } = new(StatusCode.InvalidArgument, "the request needs a moment: unix_nanos, or ago_nanos that are not negative");

    /// <summary>A request about the past names a revision below 0. Leave the field at 0 for its default.</summary>
    public static EtcdError NegativeRevision { get; } = new(StatusCode.InvalidArgument, "a revision cannot be negative");

    /// <summary>No revision belongs to a future time. Check the time zone, and the clocks of client and member.</summary>
    public static EtcdError TimeToCome(string now) => new(StatusCode.OutOfRange, $"that time is still to come by this member's clock, which shows {now}");

    /// <summary>A duration that reaches across a step of the clock would choose the wrong state. Name a time or a revision instead.</summary>
    public static EtcdError ClockWasSet(long seconds) =>
        new(StatusCode.OutOfRange, $"this member's clock was set {seconds} seconds ago, so it cannot count further back. Type a time or a revision");

    /// <summary>The time is before the records of all members that answer. Name a later time, or a revision.</summary>
    public static EtcdError TimeTooOld(string time, string oldest) =>
        new(StatusCode.OutOfRange, $"no member that answers knows the revision at {time}. This one knows the times from {oldest} on");

    /// <summary>The members that answer got those revisions late, so they cannot tell when they were written. Start the others, or choose a time outside the gap.</summary>
    public static EtcdError TimeInGap(string time, string oldest, string from, string to) => new(
        StatusCode.OutOfRange,
        $"no member that answers knows the revision at {time}. This one knows the times from {oldest} on, "
        + $"but none after {from} and before {to}, when it was stopped or behind");

    /// <summary>One of the two refusals above, while other members may know the time. Start them, or ask them if they are older Tenets.</summary>
    public static EtcdError TimeOfSilentMembers(string refusal, string members) => new(StatusCode.OutOfRange, $"{refusal}. No answer came from {members}");
}
