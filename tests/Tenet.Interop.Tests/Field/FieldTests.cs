using Tenet.Interop.Tests.Clusters;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Field;

/// <summary>Real programs use a cluster with production settings, while its members restart, are killed and freeze.</summary>
[Collection(nameof(FieldTests))]
[CollectionDefinition(nameof(FieldTests), DisableParallelization = true)]
public sealed class FieldTests(ITestOutputHelper output)
{
    [FieldFact]
    public Task Real_programs_lose_nothing_in_a_rolling_restart_and_when_leaders_are_killed_or_frozen() => RunAsync(rounds: 1, databaseNodes: 1, busyPerCore: 0);

    [FieldFact]
    [Trait("Run", "Long")]
    public Task They_lose_nothing_on_a_busy_host() => RunAsync(rounds: 1, databaseNodes: 1, busyPerCore: 1);

    [FieldFact]
    [Trait("Run", "Long")]
    public Task They_lose_nothing_in_several_rounds_with_a_replica_on_a_busier_host() => RunAsync(rounds: 2, databaseNodes: 2, busyPerCore: 2);

    private async Task RunAsync(int rounds, int databaseNodes, int busyPerCore)
    {
        await using Site site = new();
        try
        {
            Scenario scenario = new(site, databaseNodes);
            await scenario.StartAsync();
            site.KeepBusy(busyPerCore);
            await scenario.DisturbAsync(rounds);
            await scenario.CheckAsync();
            output.WriteLine(site.Journal);
        }
        catch (Exception failure)
        {
            throw new ClusterTestException($"{failure.Message}\n{site.SaveLogs()}", failure);
        }
    }
}
