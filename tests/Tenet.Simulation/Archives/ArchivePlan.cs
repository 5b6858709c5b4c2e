using Tenet.Foundation.Randomness;
using Tenet.Server;
using Tenet.Simulation.Faults;

namespace Tenet.Simulation.Archives;

/// <summary>How an archive is set up, and what befalls it. It has a generator of its own, so that a seed means the same in everything else.</summary>
internal sealed record ArchivePlan
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    public required TimeSpan CopyInterval { get; init; }

    public required TimeSpan Retention { get; init; }

    public required bool IsEncrypted { get; init; }

    /// <summary>The store does not always answer, and loses power.</summary>
    public required bool HasOutages { get; init; }

    /// <summary>Uploads hold up their writer, and some that have failed for it land later.</summary>
    public required bool HasHangingUploads { get; init; }

    /// <summary>The faults that strike from outside: lost objects and wrong clocks.</summary>
    public required IReadOnlyList<FaultKind> Faults { get; init; }

    public bool HasFaults => HasOutages || HasHangingUploads || Faults.Count > 0;

    public static ArchivePlan Draw(ulong seed)
    {
        SeededRandom random = new(seed ^ 0x61_7263_6869_7665);
        double share = random.Chance(0.2) ? 0 : 0.5;
        return new ArchivePlan
        {
            CopyInterval = TimeSpan.FromSeconds(random.Next(5, 25)),

            // Small objects are merged only if there is a retention. The long one deletes nothing else.
            Retention = TimeSpan.FromSeconds(random.Next(4) switch { 0 => 30, 1 => 3_600, _ => 0 }),
            IsEncrypted = random.Chance(0.3),
            HasOutages = random.Chance(share),
            HasHangingUploads = random.Chance(share),
            Faults = [.. new[] { FaultKind.ObjectLoss, FaultKind.ClockStep }.Where(_ => random.Chance(share))],
        };
    }

    public MemberOptions Configure(MemberOptions options) => options with
    {
        ArchiveInterval = Interval,
        ArchiveCopyInterval = CopyInterval,
        ArchiveRetention = Retention,
        ArchiveMergeObjects = 3,
        ArchiveKeyFile = IsEncrypted ? KeyFile.Path : null,
    };

    public override string ToString() =>
        $"an archive (copies each {CopyInterval.TotalSeconds} s, retention {Retention.TotalSeconds} s{(IsEncrypted ? ", encrypted" : "")}{(HasOutages ? ", outages" : "")}"
        + $"{(HasHangingUploads ? ", hanging uploads" : "")}{string.Concat(Faults.Select(static kind => $", {kind}"))})";
}
