namespace Tenet.Protocol.Accounting;

/// <summary>What some calls have used.</summary>
internal struct Tally
{
    public long Calls;
    public long Failed;
    public long Shed;
    public long Received;
    public long Sent;

    /// <summary>Time on threads, in ticks of <see cref="UsageLedger.Clock"/>.</summary>
    public long Work;

    public void Add(in Tally other)
    {
        Calls += other.Calls;
        Failed += other.Failed;
        Shed += other.Shed;
        Received += other.Received;
        Sent += other.Sent;
        Work += other.Work;
    }
}
