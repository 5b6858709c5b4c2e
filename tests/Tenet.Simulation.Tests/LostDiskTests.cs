using Tenet.Simulation.Faults;

namespace Tenet.Simulation.Tests;

/// <summary>
/// Machines lose their disks one after the other, while power fails and the network is cut. The others replace them each time: no acknowledged write is lost,
/// and nobody votes twice.
/// </summary>
public sealed class LostDiskTests
{
    [Theory]
    [InlineData(1, nameof(FaultKind.Kill))]
    [InlineData(2, nameof(FaultKind.PowerCut))]
    [InlineData(3, nameof(FaultKind.Partition))]
    [InlineData(4, nameof(FaultKind.PowerCutOfAll))]
    [InlineData(5, nameof(FaultKind.IsolateLeader))]
    [InlineData(6, nameof(FaultKind.Drop))]
    [Trait("Run", "Long")]
    public void Members_that_lose_their_disks_are_replaced_and_nothing_is_lost(int seed, string other)
    {
        int lost = 0;
        int replaced = 0;
        void Count(string line)
        {
            lost += line.Contains("loses its disk", StringComparison.Ordinal) ? 1 : 0;
            replaced += line.Contains("the other members have replaced this one", StringComparison.Ordinal) ? 1 : 0;
        }

        RunResult result = Runner.Run((ulong)seed, Count, change: plan => plan with { Members = 3, Faults = [FaultKind.LostDisk, Enum.Parse<FaultKind>(other)], Intensity = 1.5, Imports = [] });
        Assert.True(result.Failure is null, result.Report);
        Assert.True(lost > 0 && replaced >= lost, $"{lost} disks were lost, and {replaced} members replaced");
    }
}
