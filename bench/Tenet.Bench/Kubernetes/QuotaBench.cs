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
        using TlsCluster plain = await TlsCluster.StartAsync(tenet, Members, DataDirectory.Fresh(options.Directory, "plain"));
        using TlsCluster limited = await TlsCluster.StartAsync(tenet, Members, DataDirectory.Fresh(options.Directory, "limited"));
        await SetAsync(limited);
        using ApiServer plainLoad = new(plain, Shape);
        using ApiServer limitedLoad = new(limited, Shape);
        await Task.WhenAll(plainLoad.StartAsync(), limitedLoad.StartAsync());

        // The measured time begins and ends between two compactions, so both clusters have the same number of them.
        await Task.Delay(Shape.CompactionInterval / 2);
        double[] costs = await Task.WhenAll(plainLoad.MeasureCpuAsync(plain, options.KubernetesTime), limitedLoad.MeasureCpuAsync(limited, options.KubernetesTime));
        await Task.WhenAll(plainLoad.StopAsync(), limitedLoad.StopAsync());
        await CheckCountsAsync(limited);
        return new("1,000 quotas: CPU time for an update", "µs", costs[0], costs[1], RatioMax: 1.03);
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
