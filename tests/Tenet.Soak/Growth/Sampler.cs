using System.Globalization;
using System.Text.RegularExpressions;
using Tenet.Soak.Machines;

namespace Tenet.Soak.Growth;

/// <summary>Measures each member's process and files, and the archive, every ten seconds. It also reads the metrics, as Prometheus would.</summary>
internal sealed partial class Sampler(Site site, string results)
{
    private const long Mebibyte = 1 << 20;
    private const string Damaged = "tenet/data/member.damaged-*";

    private readonly List<Dictionary<Gauge, long>> _samples = [];

    public IReadOnlyList<Dictionary<Gauge, long>> Samples => _samples;

    public async Task RunAsync(CancellationToken stop)
    {
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(2) };
        await using StreamWriter table = File.CreateText(Path.Combine(results, "samples.csv"));
        await table.WriteLineAsync("seconds,owner,gauge,value");
        while (await Pause.ForAsync(TimeSpan.FromSeconds(10), stop))
        {
            Dictionary<Gauge, long> sample = [];
            foreach (Machine machine in site.Machines)
            {
                Measure(sample, () => OfProcess(machine));
                Measure(sample, () => OfFiles(machine));
                await MeasureMetricsAsync(sample, http, machine);
            }

            Measure(sample, OfArchive);
            _samples.Add(sample);
            foreach ((Gauge gauge, long value) in sample)
                await table.WriteLineAsync($"{RunLog.Now.TotalSeconds:F0},{gauge.Owner},{gauge.Name},{value}");
            await table.FlushAsync(CancellationToken.None);
        }
    }

    private static void Measure(Dictionary<Gauge, long> sample, Func<IEnumerable<(Gauge Gauge, long Value)>> measure)
    {
        try
        {
            foreach ((Gauge gauge, long value) in measure().ToList())
                sample[gauge] = sample.GetValueOrDefault(gauge) + value;
        }
        catch (Exception failure) when (failure is IOException or InvalidOperationException)
        {
            // The process has ended, or a directory was moved meanwhile.
        }
    }

    private static async Task MeasureMetricsAsync(Dictionary<Gauge, long> sample, HttpClient http, Machine machine)
    {
        try
        {
            sample[new(machine.Name, "lines of metrics", Unit.Count)] = (await http.GetStringAsync($"http://{machine.Address}:2381/metrics")).AsSpan().Count('\n');
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            // It has a fault.
        }
    }

    private static IEnumerable<(Gauge, long)> OfProcess(Machine machine)
    {
        if (machine.ProcessId is not { } id)
            yield break;
        string[] status = File.ReadAllLines($"/proc/{id}/status");
        yield return (new(machine.Name, "memory without mapped files", Unit.Memory), 1024 * Field("RssAnon:"));
        yield return (new(machine.Name, "descriptors", Unit.Count), Directory.GetFileSystemEntries($"/proc/{id}/fd").Length);
        yield return (new(machine.Name, "threads", Unit.Count), Field("Threads:"));
        yield return (new(machine.Name, "memory mappings", Unit.Count), File.ReadLines($"/proc/{id}/maps").Count());

        long Field(string name) => long.Parse(Digits().Match(status.First(line => line.StartsWith(name, StringComparison.Ordinal))).Value, CultureInfo.InvariantCulture);
    }

    /// <summary>Files whose names differ only in numbers count together.</summary>
    private static IEnumerable<(Gauge, long)> OfFiles(Machine machine)
    {
        foreach (FileInfo file in new DirectoryInfo(machine.Disk.Path).EnumerateFiles("*", SearchOption.AllDirectories))
        {
            string path = Path.GetRelativePath(machine.Disk.Path, file.FullName);
            string name = path.Contains("member.damaged-", StringComparison.Ordinal) ? Damaged : Numbers().Replace(path, "*");
            yield return (new(machine.Name, name, Unit.File) { Bound = BoundOf(name) }, file.Length);
        }
    }

    /// <summary>The load does not bring these files to their bounds early (docs/reference/data-directory.md). Each gets room for the write that passes its bound.</summary>
    private static long? BoundOf(string file) => file switch
    {
        "tenet/data/member/times" => 6 * Mebibyte,
        "tenet/data/member/journal" => 9 * Mebibyte,

        // It is rewritten from 1 MiB on, because most of its records are compacted by then.
        "tenet/data/member/checkpoint" or "audit.log" => 2 * Mebibyte,
        "audit-*.log" => 4 * Mebibyte,

        // A member that was replaced starts again with one segment. Each has about 64 MB, and one more stays until the next purge.
        "tenet/data/member/wal/*.wal" => (Site.WalSegments + 1) * 64 * Mebibyte,

        // Three databases of the quota's size.
        Damaged => 3 * 256 * Mebibyte,
        _ => null,
    };

    /// <summary>The archive keeps every write for seven days.</summary>
    private IEnumerable<(Gauge, long)> OfArchive()
    {
        FileInfo[] objects = new DirectoryInfo(site.ArchiveDirectory).GetFiles("*", SearchOption.AllDirectories);
        yield return (new("archive", "size", Unit.File) { Bound = long.MaxValue }, objects.Sum(static file => file.Length));
        yield return (new("archive", "objects", Unit.Count) { Bound = long.MaxValue }, objects.Length);
    }

    [GeneratedRegex(@"\d+")]
    private static partial Regex Digits();

    [GeneratedRegex(@"\d([\da-fT.-]*[\da-f](?![a-z]))?")]
    private static partial Regex Numbers();
}
