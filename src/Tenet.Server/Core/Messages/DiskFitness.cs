namespace Tenet.Server.Messages;

/// <summary>What a member's disk means for the cluster.</summary>
internal enum DiskStanding
{
    /// <summary>The disk has space, or belongs to the only voter, which refuses the writes of its clients itself.</summary>
    Fit,

    /// <summary>It is full, and the others go on. The member is not ready, and passes its clients' writes on.</summary>
    FullAlone,

    /// <summary>It is full, and no majority has space.</summary>
    StopsWrites,
}

/// <summary>
/// The <i>spare bytes</i> of a disk are what new data may still take of it (docs/spec/fitness.md). This has those of the member, and the most that each
/// voter of some majority has.
/// </summary>
/// <param name="Own">0 if the member's disk is full.</param>
/// <param name="Majority">Null until a leader has told.</param>
/// <param name="Voters">Their number.</param>
/// <param name="IsVoter">False for a learner.</param>
internal sealed record DiskFitness(long Own, long? Majority, int Voters, bool IsVoter)
{
    /// <summary>More than writers add in a second. Members do not say how much more they have, and whoever says nothing has this much.</summary>
    public const long AmpleBytes = 512 << 20;

    public const string FullReason = "the disk of this member is full";

    public static DiskFitness Unmeasured { get; } = new(AmpleBytes, Majority: null, Voters: 0, IsVoter: false);

    /// <summary>True if every majority includes this member. It needs no leader to know that.</summary>
    public bool IsIndispensable => IsVoter && Voters <= 2;

    public DiskStanding Standing => this switch
    {
        { Own: > 0 } or { IsVoter: true, Voters: 1 } => DiskStanding.Fit,
        { IsIndispensable: true } or { IsVoter: true, Majority: 0 } => DiskStanding.StopsWrites,
        _ => DiskStanding.FullAlone,
    };

    /// <summary>The form in a heartbeat or its response.</summary>
    public static ulong? Encode(long? spareBytes) => spareBytes < AmpleBytes ? (ulong)spareBytes : null;

    public static long Decode(ulong? spareBytes) => (long)Math.Min(spareBytes ?? AmpleBytes, AmpleBytes);
}
