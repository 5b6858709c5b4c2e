using System.Text.Json;
using System.Text.RegularExpressions;

namespace Tenet.Soak.Machines;

/// <summary>Three voters and a standby on one switch, as <c>tenet init</c> and <c>tenet join</c> set them up. Clients run in this process, on the same switch.</summary>
internal sealed partial class Site(Network network, IReadOnlyList<Machine> machines, Volume share, string scratch)
{
    /// <summary>How many WAL segments a member keeps.</summary>
    public const int WalSegments = 2;

    /// <summary>Short periods and small limits, so that whatever is bounded reaches its bound within a quarter of an hour.</summary>
    private static readonly string[] s_flags =
    [
        "--backup-interval=2s", "--auto-compaction-retention=3m", "--corrupt-check-time=2m", $"--max-wals={WalSegments}", "--max-snapshots=2", "--snapshot-count=5000",
        "--memory-limit=256MiB", "--quota-backend-bytes=268435456", "--console=write", "--listen-metrics-urls=http://0.0.0.0:2381", "--metrics=extensive",
        "--audit-log-reads=/soak/large/", """--audit-log-rotation-config-json={"maxsize": 1, "maxbackups": 2}""",
    ];

    /// <summary>The load keeps one prefix full. The others are traces of the faults, and ask for nothing.</summary>
    private static readonly string[] s_expectedFindings = ["prefix-nearly-full", "prefix-full", "prefix-refused-writes", "data-was-damaged", "caller-cut-off", "elections-frequent"];

    public IReadOnlyList<Machine> Machines => machines;

    public IReadOnlyList<Machine> Voters { get; } = [.. machines.Take(3)];

    /// <summary>The preferred leader. Like the standby, its process lasts to the last step, so that a leak shows.</summary>
    public Machine First => machines[0];

    public Machine Standby => machines[3];

    public string AddressOfClients => network.OwnAddress;

    public Volume Share => share;

    public string Scratch => scratch;

    public string ArchiveDirectory => Path.Combine(share.Path, "archive");

    /// <summary>The flags with which <c>tenetutl</c> reads the archive.</summary>
    public string[] Archive => [$"--backup-url=file://{ArchiveDirectory}", $"--backup-key-file={First.Pki("backup.keys")}"];

    public static async Task<Site> FoundAsync(string scratch, string results)
    {
        Network network = await Network.CreateAroundThisProcessAsync();
        network.SendsSinglePackets = true;
        List<Machine> machines = [];
        for (int number = 1; number <= 4; number++)
            machines.Add(await Machine.BootAsync(await network.AddAsync($"n{number}"), scratch, results));
        Site site = new(network, machines, await Volume.MakeAsync(Path.Combine(scratch, "share"), "16G"), scratch);

        await site.First.SetUpAsync(["init", $"--backup-url=file://{site.ArchiveDirectory}", "--leader-priority=1", .. s_flags]);
        string token = Token().Match(await site.First.CtlAsync("token", "create")).Value;
        await machines[1].SetUpAsync("join", token);
        await machines[2].SetUpAsync("join", token);
        await site.Standby.SetUpAsync("join", token, "--standby");
        await site.First.CtlAsync("quota", "set", "/soak/limited/", "--keys=20");
        await site.IssueFilesAsync();
        return site;
    }

    /// <summary>Gives the application, and the recorder of all changes, new files in place of their last ones.</summary>
    public async Task IssueFilesAsync()
    {
        await First.CtlAsync("user", "issue", "app", "--prefix=/soak/", $"--output={Path.Combine(scratch, "app")}");
        await First.CtlAsync("user", "issue", "recorder", "--read-prefix=/", $"--output={Path.Combine(scratch, "recorder")}");
    }

    public string ConnectionFileOf(string user) => Path.Combine(scratch, user, "connection.json");

    /// <summary>Waits until <c>tenetctl status</c> has no complaint. Nobody helps meanwhile.</summary>
    /// <returns>The leader.</returns>
    public async Task<Machine> WellAsync(CancellationToken stop)
    {
        TimeSpan deadline = RunLog.Now + TimeSpan.FromMinutes(5);
        while (true)
        {
            RequireNoExit();
            string report = (await First.TryAsync("tenetctl", "status", "-w", "json")).Output;
            if (LeaderIfWell(report) is { } leader)
                return leader;
            SoakFailedException.ThrowUnless(RunLog.Now < deadline, $"the cluster is not well after five minutes: {report}");
            await Task.Delay(TimeSpan.FromSeconds(2), stop);
        }
    }

    public void RequireNoExit()
    {
        foreach (Machine machine in machines)
            machine.RequireNoExit();
    }

    private Machine? LeaderIfWell(string report)
    {
        if (report.Length == 0)
            return null;
        JsonElement status = JsonElement.Parse(report);
        if (status.GetProperty("findings").EnumerateArray().Any(static finding => Text(finding, "level") != "info" && !s_expectedFindings.Contains(Text(finding, "code"))))
            return null;
        ILookup<string?, string?> names = status.GetProperty("members").EnumerateArray().ToLookup(static member => Text(member, "role"), static member => Text(member, "name"));
        bool isComplete = names["follower"].Count() == 2 && names["standby"].Contains(Standby.Name);
        return isComplete ? Voters.SingleOrDefault(voter => names["leader"].Contains(voter.Name)) : null;
    }

    private static string? Text(JsonElement element, string name) => element.TryGetProperty(name, out JsonElement text) ? text.GetString() : null;

    [GeneratedRegex(@"tenet1\.[^\s']+")]
    private static partial Regex Token();
}
