using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;

// The scenarios mostly wait for leases, so all run at once.
[assembly: CollectionBehavior(MaxParallelThreads = -1)]

namespace Tenet.Failures.Tests;

/// <summary>A row of the table of failures. Its first test runs the scenario, and each test reports one cell.</summary>
public abstract class FailureTests(Failure failure, RestoreKind restore = default)
{
    private static readonly ConcurrentDictionary<(Type Row, string Program), Task<Dictionary<string, Exception?>>> s_runs = new();

    public static TheoryData<string> Subjects => [.. Scenario.Subjects.Keys];

    internal Failure Failure => failure;

    [LinuxTheory]
    [MemberData(nameof(Subjects))]
    public Task The_application_sees_what_the_guide_says(string subject) => ReportAsync(Binaries.Built("tenet"), subject);

    [EtcdTheory]
    [Trait("Run", "Long")]
    [MemberData(nameof(Subjects))]
    public Task It_sees_the_same_with_etcd(string subject) => ReportAsync(Binaries.NewEtcd, subject);

    private async Task ReportAsync(ServerBinary binary, string subject)
    {
        Dictionary<string, Exception?> faults = await s_runs.GetOrAdd((GetType(), binary.Name), _ => Task.Run(() => Scenario.RunAsync(binary, failure, restore)));
        if (faults[subject] is { } fault)
            ExceptionDispatchInfo.Throw(fault);
    }
}

[Trait("Run", "Long")]
public sealed class SilentEndpointTests() : FailureTests(Failure.SilentEndpoint);

public sealed class FrozenLeaderTests() : FailureTests(Failure.FrozenLeader);

[Trait("Run", "Long")]
public sealed class LostQuorumTests() : FailureTests(Failure.LostQuorum);

[Trait("Run", "Long")]
public sealed class RestoreWithOtherClusterIdTests() : FailureTests(Failure.Restore, RestoreKind.OtherClusterId);

[Trait("Run", "Long")]
public sealed class RestoreWithSameClusterIdTests() : FailureTests(Failure.Restore, RestoreKind.SameClusterId);

[Trait("Run", "Long")]
public sealed class RestoreWithBumpedRevisionTests() : FailureTests(Failure.Restore, RestoreKind.BumpedRevision);

[Trait("Run", "Long")]
public sealed class CompactionInAnOutageTests() : FailureTests(Failure.CompactionInAnOutage);

[Trait("Run", "Long")]
public sealed class ChangedRolesTests() : FailureTests(Failure.ChangedRoles);

[Trait("Run", "Long")]
public sealed class DisposalTests() : FailureTests(Failure.Disposal);

/// <summary>Runs alone, because the process has only one pool.</summary>
[CollectionDefinition(nameof(BlockedPoolTests), DisableParallelization = true)]
[Collection(nameof(BlockedPoolTests))]
[Trait("Run", "Long")]
public sealed class BlockedPoolTests() : FailureTests(Failure.BlockedPool);

[AttributeUsage(AttributeTargets.Method)]
internal sealed class EtcdTheoryAttribute : TheoryAttribute
{
    public EtcdTheoryAttribute() => Skip = Binaries.Missing();
}
