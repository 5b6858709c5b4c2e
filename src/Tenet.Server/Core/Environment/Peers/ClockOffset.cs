namespace Tenet.Server.Peers;

/// <summary>
/// How far a peer's clock is ahead of this member's. The peer has read its clock at some moment between question and answer, so only bounds are known.
/// </summary>
internal readonly record struct ClockOffset(TimeSpan Least, TimeSpan Most)
{
    /// <summary>From this difference on, etcd's prober warns.</summary>
    private static readonly TimeSpan DifferenceMax = TimeSpan.FromSeconds(1);

    public TimeSpan Middle => (Least + Most) / 2;

    public static ClockOffset Of(DateTimeOffset askedAt, DateTimeOffset peerTime, DateTimeOffset answeredAt) => new(peerTime - answeredAt, peerTime - askedAt);

    /// <summary>What the two clocks differ by for certain, however the round trips were divided.</summary>
    public TimeSpan DistanceTo(ClockOffset other) => TimeSpan.FromTicks(Math.Max(0, Math.Max((Least - other.Most).Ticks, (other.Least - Most).Ticks)));

    public bool IsFarFrom(ClockOffset other) => DistanceTo(other) > DifferenceMax;
}
