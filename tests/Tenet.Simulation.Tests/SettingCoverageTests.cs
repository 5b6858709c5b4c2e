using System.Reflection;
using Tenet.Protocol.Accounting;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Tests;

/// <summary>A new setting of a member must be drawn by ordinary seeds, or be listed here with the reason why it is not.</summary>
public sealed class SettingCoverageTests
{
    private const ulong Seeds = 100;

    private static readonly (string Reason, string Names)[] ExcludedOptions =
    [
        ("The world gives each machine its place.", "DataDirectory InitialCluster AdvertisePeerUrls AdvertiseClientUrls"),
        ("A run sets it when a machine joins or loses its disk.", "InitialClusterState"),
        ("It acts only before a cluster exists, and no discovery service or DNS is simulated.", "DiscoveryToken DiscoveryRequestTimeout DiscoverySrv DiscoverySrvName"),
        ("It gives up acknowledged writes on purpose, which the checkers forbid.", "ForceNewCluster UnsafeNoFsync HasFilesInMemory"),
        ("Bad days run with and without it. Ordinary seeds require what it promises.", "FastFailover SelfHeal"),
        ("Every run must end with writes.", "ReadOnly"),
        ("It refuses a single request by its size, before anything else sees that request.", "MaxTransactionOperations MaxRequestBytes"),
        ("All simulated members have one version. The tests of upgrades run real releases.", "ClusterVersion DowngradeCheckTime"),
        ("This mode acts every five minutes, which is longer than a run.", "AutoCompactionRevisions"),
        ("It is always short, so that a run sees it act many times.", "WatchProgressNotifyInterval"),
        ("It concerns only data that etcd wrote.", "DropsV2Keys"),
        ("It has no effect.", "LeaseCheckpointPersist"),
        ("It decides only about log lines and statistics.", "WarningApplyDuration WarningUnaryRequestDuration"),
        ("It acts in the kernel or in gRPC's health service, which are not simulated.", "MemoryLock StopServingOnDefragmentation"),
        ("It bounds a wait for a real thread.", "ArchiveStopTimeout"),
        ("Signing tokens and hashing passwords at a real cost would take most of a run's time.", "AuthToken BcryptCost"),
        ("It is always on, because the operator has root's certificate.", "ClientCertAuth"),
    ];

    private static readonly (string Reason, string Names)[] ExcludedEnvironment =
    [
        ("The simulator always puts its own in this place.", "Files Clock Log Random Metrics Peers ResolveHost Secrets Background Pool Observer ListensForPeers"),
        ("It needs real threads.", "Parallel CompleteOnPool BackendLockTimeout Sinks OptionalFiles"),
        ("No discovery service or DNS is simulated.", "Discovery Services"),
        ("It connects a member with its host, and is no setting.", "BackgroundFailed StartCancellation Waits HealingFor"),
        ("A CA of its own needs TLS, which is not simulated.", "Machine"),
    ];

    private static readonly SimProcess[] Processes =
    [
        .. Enumerable.Sequence(1UL, Seeds, 1UL).Select(static seed => new World(WorldPlan.DrawWithFeatures(seed))).Select(static world => new SimProcess(world, world.Members[^1], 0)),
    ];

    [Fact]
    public void Each_option_is_drawn_or_excluded_with_a_reason() => RequireCovered([.. Processes.Select(static process => process.Machine.Options)], ExcludedOptions);

    [Fact]
    public void Each_part_of_the_environment_is_drawn_or_excluded_with_a_reason() =>
        RequireCovered([.. Processes.Select(static process => process.World.EnvironmentOf(process))], ExcludedEnvironment);

    private static void RequireCovered<T>(T[] drawn, (string Reason, string Names)[] exclusions)
    {
        string[] excluded = [.. exclusions.SelectMany(static exclusion => exclusion.Names.Split(' '))];
        string[] constant =
        [
            .. typeof(T).GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
                .Where(property => property.CanWrite && drawn.DistinctBy(each => Comparable(property.GetValue(each))).Count() == 1)
                .Select(static property => property.Name),
        ];
        Assert.False(constant.Except(excluded).Any(), $"no seed changes {string.Join(", ", constant.Except(excluded))}: draw it in FeaturePlan, or exclude it here with a reason");
        Assert.False(excluded.Except(constant).Any(), $"{string.Join(", ", excluded.Except(constant))} is drawn or gone: delete its exclusion");
    }

    /// <summary>Each world has its own objects, so of those only counts whether there is one.</summary>
    private static object? Comparable(object? value) => value is null or ValueType or string or Version or ReadLimits ? value : true;
}
