using System.Globalization;
using Google.Protobuf;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Bench.Kubernetes;

/// <summary>
/// What 1,000 quotas cost under the load of an API server. Two clusters run side by side, and each has the quotas for half of the time. The geometric means
/// then cancel both the noise of a half and any difference between the clusters.
/// </summary>
internal sealed class QuotaBench(BenchOptions options, ServerProgram tenet)
{
    private const int Members = 3;
    private const int Quotas = 1_000;

    private static readonly LoadShape Shape = LoadShape.Busy;

    /// <summary>Each object is below the quota of its kind and that of its namespace.</summary>
    private static readonly ByteString[] Prefixes =
    [
        .. from kind in Enumerable.Range(0, ApiServer.Kinds)
           from space in Enumerable.Range(0, Quotas / ApiServer.Kinds - 1).Select(static number => string.Create(CultureInfo.InvariantCulture, $"namespace-{number:000}/")).Prepend("")
           select ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"/registry/kind{kind}/{space}")),
    ];

    public async Task<FeatureCost> RunAsync()
    {
        using TlsCluster one = await TlsCluster.StartAsync(tenet, Members, DataDirectory.Fresh(options.Directory, "one"));
        using TlsCluster other = await TlsCluster.StartAsync(tenet, Members, DataDirectory.Fresh(options.Directory, "other"));
        await SetAsync(one);
        using ApiServer oneLoad = new(one, Shape);
        using ApiServer otherLoad = new(other, Shape);
        await Task.WhenAll(oneLoad.StartAsync(), otherLoad.StartAsync());

        double[] first = await MeasureAsync(limited: one);
        await Task.WhenAll(DeleteAsync(one), SetAsync(other));
        double[] second = await MeasureAsync(limited: other);
        await Task.WhenAll(oneLoad.StopAsync(), otherLoad.StopAsync());
        return new("1,000 quotas: CPU time for an update", "µs", Math.Sqrt(first[1] * second[0]), Math.Sqrt(first[0] * second[1]), RatioMax: 1.03);

        async Task<double[]> MeasureAsync(TlsCluster limited)
        {
            await Task.Delay(Shape.CompactionInterval);
            await CheckCountsAsync(limited);
            double[] costs = await Task.WhenAll(oneLoad.MeasureCpuAsync(one, options.KubernetesTime / 2), otherLoad.MeasureCpuAsync(other, options.KubernetesTime / 2));
            Console.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"  quotas in the {(limited == one ? "first" : "second")} cluster: {costs[0]:0} and {costs[1]:0} µs"));
            return costs;
        }
    }

    private static async Task SetAsync(TlsCluster cluster)
    {
        using OperatorCalls calls = new(cluster);
        foreach (ByteString prefix in Prefixes)
            await calls.CallAsync("/tenetpb.Quotas/Set", new PrefixQuota { Prefix = prefix, Bytes = 1 << 30, Keys = 1_000_000 });
    }

    private static async Task DeleteAsync(TlsCluster cluster)
    {
        using OperatorCalls calls = new(cluster);
        foreach (ByteString prefix in Prefixes)
            await calls.CallAsync("/tenetpb.Quotas/Delete", new DeleteQuotaRequest { Prefix = prefix });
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
