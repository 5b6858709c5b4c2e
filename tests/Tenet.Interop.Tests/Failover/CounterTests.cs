using Tenet.Client;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Field;
using Tenet.Interop.Tests.Shipped.Runtime;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Failover;

/// <summary>
/// Tenet.Client, etcd's Go client and kube-apiserver increment counters while members are killed and freeze. Then each answer is compared with the
/// history of its key. TENET_FAULTS sets the number of faults (default 48).
/// </summary>
[Trait("Run", "Long")]
public sealed class CounterTests(ITestOutputHelper output)
{
    private static readonly int FaultCount = int.Parse(Environment.GetEnvironmentVariable("TENET_FAULTS") ?? "48", null);

    [CounterFact]
    public Task Counters_end_exact_and_no_call_fails_at_a_member_that_lived() => RunAsync(Binaries.Subject);

    [CounterFact]
    public Task Beside_etcd_no_write_is_lost_or_applied_twice() => RunAsync(Binaries.NewEtcd);

    [CounterFact]
    public async Task Beside_a_release_without_bound_proposals_no_write_is_lost_or_applied_twice() => await RunAsync(await Host.ReleasedMemberAsync("5eb17f80"));

    private static void AssertNone(string what, IEnumerable<string> found)
    {
        string[] all = [.. found];
        Assert.True(all is [], $"{all.Length} {what}:\n{string.Join('\n', all.Take(40))}");
    }

    private async Task RunAsync(ServerBinary third)
    {
        await using Site site = new();
        try
        {
            await GoCounters.BuildAsync(site);
            StruckCluster cluster = new(site, [Binaries.Subject, Binaries.Subject, third]);
            await cluster.FoundAsync();
            Counter[] counters =
            [
                .. await KubernetesCounters.StartAsync(site, cluster),
                .. await ClientCounters.StartAsync(cluster),
                .. cluster.Members.Select(member => GoCounters.Start(site, cluster, member)),
            ];
            Faults faults = new(site, cluster, counters);
            using (CancellationTokenSource stop = new())
            {
                Task counting = Task.WhenAll(counters.Select(counter => Task.Run(() => counter.RunAsync(stop.Token))));
                try
                {
                    await faults.RunAsync(FaultCount);
                }
                finally
                {
                    await stop.CancelAsync();
                    await counting;
                }
            }

            Report(counters, faults.Done);
            (ILookup<string, KeyValue> history, uint[] hashes) = await cluster.ReadHistoryAsync();
            AssertNone("answers disagree with the history", counters.SelectMany(counter => counter.Violations(history[counter.Key])));
            ClientCounters.AssertCounted(history);
            Assert.Single(hashes.Distinct());
            if (third == Binaries.Subject)
                AssertNone("calls have failed", counters.SelectMany(counter => Unexcused(counter, faults.Done).Select(call => $"{counter.Key}: {call}")));
            else
                Assert.Equal(2, faults.Done.Where(static fault => fault.Member == fault.Leader).DistinctBy(static fault => fault.Leader.Binary).Count());
        }
        catch (Exception failure)
        {
            throw new ClusterTestException($"{failure.Message}\n{site.SaveLogs()}", failure);
        }
    }

    private static IEnumerable<Call> Unexcused(Counter counter, IReadOnlyList<Fault> faults) =>
        counter.Calls.Where(call => call.Answer is Failed && !faults.Any(fault => fault.Excuses(counter.Member, call)));

    private void Report(Counter[] counters, IReadOnlyList<Fault> faults)
    {
        output.WriteLine($"{faults.Count} faults in {(faults[^1].Ended - faults[0].Began).TotalSeconds:0} s");
        IEnumerable<string> kinds = faults.Select(static fault =>
            $"{(fault.IsKill ? "kills" : "freezes")} of {fault.Member.Binary} {(fault.Member == fault.Leader ? "as the leader" : $"under {fault.Leader.Binary}")}");
        foreach ((string kind, int count) in kinds.Order().CountBy(static kind => kind))
            output.WriteLine($"  {count} {kind}");
        foreach (IGrouping<string, Counter> caller in counters.GroupBy(static counter => counter.Caller))
        {
            Call[] calls = [.. caller.SelectMany(static counter => counter.Calls)];
            output.WriteLine($"{caller.Key}: {calls.Length} calls, {calls.Count(static call => call.Answer is Outrun)} failed comparisons, "
                + $"{calls.Count(static call => call.Answer is Failed)} errors, {caller.Sum(counter => Unexcused(counter, faults).Count())} of them without an excuse, "
                + $"the slowest took {calls.Max(static call => call.Ended - call.Began).TotalSeconds:0.0} s");
        }
    }
}

/// <summary>A test that needs kube-apiserver, etcd and Go.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class CounterFactAttribute : FactAttribute
{
    public CounterFactAttribute() => Skip = new KubernetesFactAttribute(GoCounters.Go).Skip;
}
