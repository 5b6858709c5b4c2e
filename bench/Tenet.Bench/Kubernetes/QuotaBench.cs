using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Bench.Kubernetes;

/// <summary>What 1,000 quotas cost under the load of an API server. Three members with them run beside three without, so that both meet the same noise.</summary>
internal sealed class QuotaBench(BenchOptions options, ServerProgram tenet)
{
    private const int Members = 3;
    private const int Quotas = 1_000;

    /// <summary>One round varies by more than the cost. Each has new clusters, and they take turns in starting first.</summary>
    private const int Rounds = 4;

    /// <summary>Two clusters share the cores. A paged list then takes longer, and a compaction must not overtake it.</summary>
    private static readonly LoadShape Shape = LoadShape.Busy with { CompactionInterval = LoadShape.Quiet.CompactionInterval };

    /// <summary>Each object is below the quota of its kind and that of its namespace.</summary>
    private static readonly ByteString[] Prefixes =
    [
        .. from kind in Enumerable.Range(0, ApiServer.Kinds)
           from space in Enumerable.Range(0, Quotas / ApiServer.Kinds - 1).Select(static number => string.Create(CultureInfo.InvariantCulture, $"namespace-{number:000}/")).Prepend("")
           select ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"/registry/kind{kind}/{space}")),
    ];

    public async Task<FeatureCost> RunAsync()
    {
        (double without, double with) = (0, 0);
        for (int round = 0; round < Rounds; round++)
        {
            int limited = round % 2;
            double[] costs = await MeasureAsync(limited);
            Console.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"  {costs[1 - limited]:0} µs without quotas, {costs[limited]:0} µs with them"));
            (without, with) = (without + costs[1 - limited], with + costs[limited]);
        }

        return new("1,000 quotas: CPU time for an update", "µs", without / Rounds, with / Rounds);
    }

    private async Task<double[]> MeasureAsync(int limited)
    {
        using TlsCluster first = await TlsCluster.StartAsync(tenet, Members, DataDirectory.Fresh(options.Directory, "first"));
        using TlsCluster second = await TlsCluster.StartAsync(tenet, Members, DataDirectory.Fresh(options.Directory, "second"));
        await SetAsync(limited == 0 ? first : second);
        using ApiServer firstLoad = new(first, Shape);
        using ApiServer secondLoad = new(second, Shape);
        await Task.WhenAll(firstLoad.StartAsync(), secondLoad.StartAsync());

        // The measured time begins and ends between two compactions, so both clusters have the same number of them.
        await Task.Delay(Shape.CompactionInterval / 2);
        double[] costs = await Task.WhenAll(firstLoad.MeasureCpuAsync(first, options.KubernetesTime), secondLoad.MeasureCpuAsync(second, options.KubernetesTime));
        await Task.WhenAll(firstLoad.StopAsync(), secondLoad.StopAsync());
        await CheckCountsAsync(limited == 0 ? first : second);
        return costs;
    }

    private static async Task SetAsync(TlsCluster cluster)
    {
        using OperatorCalls calls = new(cluster);
        long began = Stopwatch.GetTimestamp();
        foreach (ByteString prefix in Prefixes)
            await calls.CallAsync("/tenetpb.Quotas/Set", new PrefixQuota { Prefix = prefix, Bytes = 1 << 30, Keys = 1_000_000 });
        Console.Error.WriteLine($"  setting {Quotas} quotas took {Stopwatch.GetElapsedTime(began)}");
    }

    private static async Task CheckCountsAsync(TlsCluster cluster)
    {
        using OperatorCalls calls = new(cluster);
        QuotaList list = QuotaList.Parser.ParseFrom(await calls.CallAsync("/tenetpb.Quotas/List", new ListQuotasRequest()));
        (int counted, long keys) = (list.Quotas.Count(static fill => fill.IsCounted), list.Quotas.Sum(static fill => fill.Keys));
        if (counted != Quotas || keys != 2 * Shape.Objects)
            throw new InvalidOperationException($"{counted} quotas count {keys} keys, but {Quotas} should count each of {Shape.Objects} objects twice");
    }
}
