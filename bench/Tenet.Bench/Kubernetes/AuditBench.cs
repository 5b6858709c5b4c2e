using System.Text.Json;
using Tenet.Bench.Pages;

namespace Tenet.Bench.Kubernetes;

/// <summary>
/// What the audit log costs under the load of an API server. Three members with it run beside three without, so that both meet the same noise. The run
/// fails unless the audit logs have each acknowledged write exactly once.
/// </summary>
internal sealed class AuditBench(BenchOptions options, ServerProgram tenet, ResultTable table)
{
    private const int Members = 3;

    /// <summary>Two clusters at full load share the cores. A paged list then takes longer, and a compaction must not overtake it.</summary>
    private static readonly LoadShape Full = LoadShape.Full with { CompactionInterval = LoadShape.Quiet.CompactionInterval };

    public async Task<Report> RunAsync()
    {
        foreach (LoadShape shape in ((LoadShape[])[LoadShape.Quiet, LoadShape.Busy, Full]).Where(shape => options.WantsScenario(shape.Name)))
            await MeasureAsync(shape.Rate == 0 ? "no fixed rate" : shape.Name + "/s", shape);
        return table.ToReport();
    }

    /// <summary>The revisions of the writes in all files of a directory, rotated ones too.</summary>
    private static IEnumerable<long> RevisionsIn(string directory) =>
        from file in Directory.GetFiles(directory)
        from text in File.ReadLines(file)
        let line = JsonElement.Parse(text)
        where line.TryGetProperty("succeeded", out JsonElement succeeded) && succeeded.GetBoolean() && line.GetProperty("outcome").ValueEquals("ok")
        select line.GetProperty("revision").GetInt64();

    private async Task MeasureAsync(string row, LoadShape shape)
    {
        string directory = DataDirectory.Fresh(options.Directory, "audited");
        string logs = Path.Combine(directory, "audit");
        using TlsCluster plain = await TlsCluster.StartAsync(tenet, Members, DataDirectory.Fresh(options.Directory, "plain"));
        using TlsCluster audited = await TlsCluster.StartAsync(tenet, Members, directory, name => ["--audit-log", Path.Combine(logs, name + ".log")]);
        using ApiServer plainLoad = new(plain, shape);
        using ApiServer auditedLoad = new(audited, shape);
        await Task.WhenAll(plainLoad.StartAsync(), auditedLoad.StartAsync());
        await Task.Delay(2 * shape.CompactionInterval - TimeSpan.FromSeconds(1));
        double[] costs = await Task.WhenAll(plainLoad.MeasureCpuAsync(plain, options.KubernetesTime), auditedLoad.MeasureCpuAsync(audited, options.KubernetesTime));
        await Task.WhenAll(plainLoad.StopAsync(), auditedLoad.StopAsync());

        long[] recorded = [.. RevisionsIn(logs).Order()];
        if (!recorded.SequenceEqual(auditedLoad.Written.Order()))
            throw new InvalidOperationException($"{auditedLoad.Written.Count} writes were acknowledged, but the audit logs have {recorded.Length}, or others");
        Add("CPU time for an update, without the audit log", "µs", costs[0]);
        Add("CPU time for an update, with it", "µs", costs[1]);
        Add("more CPU time", "%", 100 * (costs[1] / costs[0] - 1));
        Add("writes, each recorded once", "", recorded.Length);
        Add("audit log for a write", "bytes", Directory.GetFiles(logs).Sum(static file => new FileInfo(file).Length) / (double)recorded.Length);

        void Add(string figure, string unit, double value) => table.Add(tenet.Name, $"{row}: {figure}", unit, value, 0, moreIsBetter: false);
    }
}
