using System.ComponentModel;
using System.Net;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Foundation.Randomness;
using Tenet.Server.Bootstrap;
using Tenet.Server.Peers;
using Tenet.State.Mvcc;

namespace Tenet.Server;

/// <summary>What a member gets from outside: disk, clock, log, random numbers, the way to its peers. A simulation replaces all of it.</summary>
public record MemberEnvironment
{
    /// <summary>The disk.</summary>
    public required IFileSystem Files { get; init; }

    /// <summary>Both clocks: timestamps for timers, UTC for identifiers and logs.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>Where log lines go.</summary>
    public ILog Log { get; init; } = NoLog.Instance;

    /// <summary>Seed of everything that is drawn (election timeouts, jitter).</summary>
    public required SeededRandom Random { get; init; }

    /// <summary>Receives the member's metrics; one registry for each member.</summary>
    public MetricRegistry Metrics { get; init; } = new();

    /// <summary>The way to the other members.</summary>
    public IPeerTransport Peers { get; init; } = NoPeers.Instance;

    /// <summary>The addresses of a host name, for comparing URLs (docs/spec/consensus.md, 6.3). May fail in any way that a look-up does.</summary>
    public Func<string, CancellationToken, Task<IPAddress[]>> ResolveHost { get; init; } = Dns.GetHostAddressesAsync;

    /// <summary>The service that the founders of a cluster meet in; null if there is none.</summary>
    public IDiscoveryClient? Discovery { get; init; }

    /// <summary>Looks up who founds a cluster, for <see cref="MemberOptions.DiscoverySrv"/>; null if nobody is looked up.</summary>
    public ISrvResolver? Services { get; init; }

    /// <summary>Where the cluster is archived continuously; null if it is not.</summary>
    public IArchiveStore? Archive { get; init; }

    /// <summary>Runs the parts of long start-up work; null leaves the choice to the member.</summary>
    public IParallelRunner? Parallel { get; init; }

    /// <summary>
    /// Whether those who wait for a result go on in a thread of the pool (always, outside a simulation: a client's code must not run on
    /// the loop that completed it).
    /// </summary>
    public bool CompleteOnPool { get; init; } = true;

    /// <summary>How long to wait for another process to let go of the backend's file before refusing to start.</summary>
    public TimeSpan BackendLockTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Size at which a segment of the write-ahead log is finished. Simulations make it small; everybody else leaves etcd's.</summary>
    internal long WalSegmentBytes { get; init; } = new Wal.WalOptions().SegmentBytes;

    /// <summary>Records that a defragmentation copies in one step. Simulations make it small; everybody else leaves it.</summary>
    internal int DefragmentStepRecords { get; init; } = 10_000;

    /// <summary>Entries that are applied in one turn. Simulations make it small; everybody else leaves it.</summary>
    internal int ApplyStepEntries { get; init; } = 1_000;

    /// <summary>Applied entries after which the log in memory may be cut again. Simulations make it small; everybody else leaves it.</summary>
    internal ulong EntriesPerCut { get; init; } = 100;

    /// <summary>Is told what the member carries out; null for nobody.</summary>
    internal IMemberObserver? Observer { get; init; }

    /// <summary>For a result that others wait for: those who wait go on where <see cref="CompleteOnPool"/> says.</summary>
    internal TaskCreationOptions Continuations => CompleteOnPool ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None;

    /// <summary>A result that others wait for.</summary>
    internal TaskCompletionSource NewCompletion() => new(Continuations);

    /// <summary>A result that others wait for.</summary>
    internal TaskCompletionSource<T> NewCompletion<T>() => new(Continuations);

    /// <summary>Cancels; those who registered for it run where <see cref="CompleteOnPool"/> says.</summary>
    internal Task CancelAsync(CancellationTokenSource source)
    {
        if (CompleteOnPool)
            return source.CancelAsync();
        source.Cancel();
        return Task.CompletedTask;
    }
}

/// <summary>The former name of <see cref="MemberEnvironment"/>.</summary>
[Obsolete("Use MemberEnvironment.")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MemberSeams : MemberEnvironment;
