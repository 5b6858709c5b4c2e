using System.Globalization;
using Tenet.Foundation.Randomness;
using Tenet.Server;

namespace Tenet.Simulation.Worlds;

/// <summary>
/// How the members of one history are set up. Every option is drawn for itself: its default more often than any other value, else anything
/// in its range, small values as often as large ones.
/// </summary>
internal sealed class MemberSettings
{
    private readonly SeededRandom _random;
    private readonly List<string> _changed = [];

    public MemberSettings(SeededRandom random, TimeSpan? electionTimeout = null)
    {
        _random = random;
        TimeSpan heartbeat = electionTimeout is { } given ? Note("election-timeout", given, false) / 10 : Draw("heartbeat-interval", Milliseconds(100), 20, 400, 0.8);
        MemberOptions defaults = new() { Name = "", DataDirectory = "/data" };
        Options = defaults with
        {
            HeartbeatInterval = heartbeat,
            ElectionTimeout = electionTimeout ?? heartbeat * Draw("election-ticks", 10, 5, Math.Min(50, 4_000 / (int)heartbeat.TotalMilliseconds), 0.8),
            SnapshotCount = (ulong)Draw("snapshot-count", (int)defaults.SnapshotCount, 1, 20_000, 0.4),
            SnapshotCatchUpEntries = (ulong)Draw("snapshot-catchup-entries", (int)defaults.SnapshotCatchUpEntries, 1, 10_000, 0.4),
            SnapshotCatchUpBytes = Draw("snapshot-catchup-bytes", (int)defaults.SnapshotCatchUpBytes, 1_000, 1_000_000, 0.8),
            MaxSnapshotFiles = Draw("max-snapshots", defaults.MaxSnapshotFiles, 1, 10, 0.6),
            MaxWalFiles = Draw("max-wals", defaults.MaxWalFiles, 1, 10, 0.6),
            BackendBatchLimit = Draw("backend-batch-limit", defaults.BackendBatchLimit, 1, 20_000, 0.5),
            FixedBatchInterval = Draw("backend-batch-interval", TimeSpan.Zero, 1, 2_000, 0.6) is { Ticks: > 0 } interval ? interval : null,
            CompactionBatchLimit = Draw("compaction-batch-limit", defaults.CompactionBatchLimit, 1, 1_000, 0.4),
            CompactionSleepInterval = Draw("compaction-sleep-interval", defaults.CompactionSleepInterval, 1, 200, 0.7),
            CompactHashCheckTime = Draw("compact-hash-check-time", defaults.CompactHashCheckTime, 1_000, 60_000, 0.5),
            CorruptCheckTime = Draw("corrupt-check-time", defaults.CorruptCheckTime, 2_000, 60_000, 0.8),
            PreVote = Keep("pre-vote", defaults.PreVote, 0.8),
            InitialElectionTickAdvance = Keep("initial-election-tick-advance", defaults.InitialElectionTickAdvance, 0.8),
            StrictReconfigCheck = Keep("strict-reconfig-check", defaults.StrictReconfigCheck, 0.6),
            LeaseCheckpoints = Keep("LeaseCheckpoint", defaults.LeaseCheckpoints, 0.6),
            FastLeaseKeepAlive = Keep("FastLeaseKeepAlive", defaults.FastLeaseKeepAlive, 0.8),
            PriorityRequests = Keep("PriorityRequest", defaults.PriorityRequests, 0.8),
            WatchProgressNotifyInterval = TimeSpan.FromSeconds(5),
            BcryptCost = 4,
            ClientCertAuth = true,
        };
        WalSegmentBytes = Draw("segment bytes", 64 << 20, 8_192, 1 << 20, 0.4);
        ApplyStepEntries = Draw("entries an apply turn", 1_000, 1, 15, 0.3);
        EntriesPerCut = Draw("entries a cut", 100, 1, 1_000, 0.5);
        DefragmentStepRecords = Draw("records a defragmentation step", 10_000, 1, 100, 0.2);
        CheckpointFromBytes = Draw("checkpoint from bytes", 32 << 20, 8_192, 200_000, 0.4);
    }

    public MemberOptions Options { get; private set; }

    public long WalSegmentBytes { get; }

    public long CheckpointFromBytes { get; }

    public int ApplyStepEntries { get; }

    public int EntriesPerCut { get; }

    public int DefragmentStepRecords { get; }

    /// <summary>The same settings with other options.</summary>
    public MemberSettings With(MemberOptions options)
    {
        var copy = (MemberSettings)MemberwiseClone();
        copy.Options = options;
        return copy;
    }

    /// <summary>What is not at its default.</summary>
    public override string ToString() => _changed.Count == 0 ? "all options at their defaults" : string.Join(", ", _changed);

    private static TimeSpan Milliseconds(int count) => TimeSpan.FromMilliseconds(count);

    private int Draw(string name, int standard, int low, int high, double usual)
    {
        int value = _random.Chance(usual) ? standard : _random.Logarithmic(low, high);
        return Note(name, value, value == standard);
    }

    private TimeSpan Draw(string name, TimeSpan standard, int low, int high, double usual)
    {
        TimeSpan value = _random.Chance(usual) ? standard : Milliseconds(_random.Logarithmic(low, high));
        return Note(name, value, value == standard);
    }

    private bool Keep(string name, bool standard, double usual)
    {
        bool value = _random.Chance(usual) ? standard : !standard;
        return Note(name, value, value == standard);
    }

    private T Note<T>(string name, T value, bool isStandard)
    {
        if (!isStandard)
            _changed.Add(string.Create(CultureInfo.InvariantCulture, $"{name} {value}"));
        return value;
    }
}
