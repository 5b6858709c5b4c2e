using System.Net;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Accounting;
using Tenet.Server.Bootstrap;
using Tenet.Server.Peers;
using Tenet.Server.Threads;
using Tenet.State.Mvcc;

namespace Tenet.Server;

/// <summary>The outside dependencies of a member: disk, clock, log, random numbers, peer transport. A simulation replaces all of them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public record MemberEnvironment
{
    private static readonly long FirstCreatedAt = TimeProvider.System.GetTimestamp();

    /// <summary>The disk.</summary>
    public required IFileSystem Files { get; init; }

    /// <summary>Both clocks: timestamps for timers, UTC for identifiers and logs.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>Where log lines go.</summary>
    public ILog Log { get; init; } = NoLog.Instance;

    /// <summary>The seeded source of random values (election timeouts, jitter).</summary>
    public required SeededRandom Random { get; init; }

    /// <summary>Receives the member's metrics; one registry for each member.</summary>
    public MetricRegistry Metrics { get; init; } = new();

    /// <summary>The transport to the other members.</summary>
    public IPeerTransport Peers { get; init; } = NoPeers.Instance;

    /// <summary>The addresses of a host name, for comparing URLs (docs/spec/consensus.md, 6.3). May fail in any way that a look-up does.</summary>
    public Func<string, CancellationToken, Task<IPAddress[]>> ResolveHost { get; init; } = Dns.GetHostAddressesAsync;

    /// <summary>The discovery service for founding a cluster; null if there is none.</summary>
    public IDiscoveryClient? Discovery { get; init; }

    /// <summary>Resolves the founding members for <see cref="MemberOptions.DiscoverySrv"/>; null if SRV discovery is not used.</summary>
    public ISrvResolver? Services { get; init; }

    /// <summary>Where the cluster is archived continuously; null if it is not.</summary>
    public IArchiveStore? Archive { get; init; }

    /// <summary>Runs the parts of long start-up work; null leaves the choice to the member.</summary>
    public IParallelRunner? Parallel { get; init; }

    /// <summary>
    /// True if continuations of waiting callers run on the thread pool. Always true outside a simulation: a client's code must not run on the loop that
    /// completed its request.
    /// </summary>
    public bool CompleteOnPool { get; init; } = true;

    /// <summary>How long to wait for another process to let go of the backend's file before refusing to start.</summary>
    public TimeSpan BackendLockTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Size at which a segment of the write-ahead log is finished. The default is etcd's.</summary>
    internal long WalSegmentBytes { get; init; } = new Wal.WalOptions().SegmentBytes;

    /// <summary>The size from which a database has a checkpoint. Only simulations lower it.</summary>
    internal long CheckpointFromBytes { get; init; } = 32 << 20;

    /// <summary>Records that a defragmentation copies in one step. Only simulations lower it.</summary>
    internal int DefragmentStepRecords { get; init; } = 10_000;

    /// <summary>Entries that are applied in one turn. Only simulations lower it.</summary>
    internal int ApplyStepEntries { get; init; } = 1_000;

    /// <summary>Applied entries after which the log in memory may be cut again. Only simulations lower it.</summary>
    internal ulong EntriesPerCut { get; init; } = 100;

    /// <summary>The time that a disk gets to be mounted before the empty directory in its place counts as a lost disk. Only simulations lower it.</summary>
    internal TimeSpan MountTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The time since the first of the starts that the healing has asked to repeat. A program that repeats them itself cannot say, so the age of its
    /// first member stands in.
    /// </summary>
    internal TimeSpan HealingFor { get; init; } = TimeProvider.System.GetElapsedTime(FirstCreatedAt);

    /// <summary>True if other members can connect to this one.</summary>
    internal bool ListensForPeers { get; init; }

    /// <summary>The sizes that decide how answers are read and sent. Only simulations lower them.</summary>
    internal ReadLimits ReadLimits { get; init; } = ReadLimits.Default;

    /// <summary>The memory that clients may hold together; null to derive it from the memory limit. Only simulations set it.</summary>
    internal long? BudgetBytes { get; init; }

    /// <summary>The outcomes of writes that the member remembers; null to derive the number from the memory limit. Only simulations set it.</summary>
    internal int? OutcomesMax { get; init; }

    /// <summary>The size from which a watch response is split into fragments; null for etcd's. Only simulations set it.</summary>
    internal long? FragmentBytes { get; init; }

    /// <summary>Gets random bytes for tokens and salts. Only simulations replace it.</summary>
    internal Func<int, byte[]> Secrets { get; init; } = SecureRandom.Bytes;

    /// <summary>Runs the background work of calls in place of threads: long reads, password hashes, reviews of the budget. Only simulations set it.</summary>
    internal Action<Action>? Background { get; init; }

    /// <summary>Gets what background work has thrown.</summary>
    internal Action<Exception>? BackgroundFailed { get; init; }

    /// <summary><see cref="Clock"/> and <see cref="Background"/> together.</summary>
    internal Scheduler Scheduler => new(Clock, Background, BackgroundFailed);

    /// <summary>Queues a probe where calls wait for a thread; null if the caller runs the turns, and calls need no pool.</summary>
    internal Action<IThreadPoolWorkItem>? Pool { get; init; }

    /// <summary>The optional sinks outside the member, for its findings.</summary>
    internal IReadOnlyList<SinkHealth> Sinks { get; init; } = [];

    /// <summary>It has a thread only if the member has threads.</summary>
    internal OptionalFiles OptionalFiles { get; init; } = new(hasThread: false);

    /// <summary>Ends a start that waits for the other members to replace this one.</summary>
    internal CancellationToken StartCancellation { get; init; }

    /// <summary>Observes what the member applies; null if there is no observer.</summary>
    internal IMemberObserver? Observer { get; init; }

    /// <summary>True if the member keeps the times and authors of its revisions, in <c>member/times</c> and <c>member/journal</c>.</summary>
    internal bool KeepsTimes { get; init; }

    /// <summary>Says what the cluster should be; null if the flags and an operator do.</summary>
    internal Plans.IPlanSource? Plan { get; init; }

    /// <summary>Null unless the cluster has a CA of its own.</summary>
    internal IMachineSecrets? Machine { get; init; }

    /// <summary>Is told why a start waits.</summary>
    internal Action<string>? Waits { get; init; }

    /// <summary>Continues waiting callers as <see cref="CompleteOnPool"/> says.</summary>
    internal Completions Completions => new(CompleteOnPool);

    /// <summary>Asks other members through <see cref="Peers"/>.</summary>
    internal PeerQuestions Questions => new(this);

    /// <summary>Opens <see cref="Archive"/> with the keys that the options name; null if there is none.</summary>
    /// <exception cref="MemberStartException">The keys cannot be read.</exception>
    internal ArchiveObjects? OpenArchive(MemberOptions options)
    {
        try
        {
            return Archive is { } store ? new ArchiveObjects(store, ArchiveKeys.Read(Files, options.ArchiveKeyFile)) : null;
        }
        catch (IOException failure)
        {
            throw new MemberStartException($"--backup-key-file: {failure.Message}", failure);
        }
    }
}

/// <summary>The former name of <see cref="MemberEnvironment"/>.</summary>
[Obsolete("Use MemberEnvironment.")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MemberSeams : MemberEnvironment;
