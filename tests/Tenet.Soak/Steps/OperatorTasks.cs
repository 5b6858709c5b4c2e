using System.Text.Json;
using Tenet.Soak.Load;
using Tenet.Soak.Machines;

namespace Tenet.Soak.Steps;

/// <summary>What an operator does under load, with the commands of the manual. Each must succeed.</summary>
internal sealed class OperatorTasks(Site site, Application application, CancellationToken stop)
{
    public IEnumerable<Step> All =>
    [
        new("a snapshot", SnapshotAsync),
        new("a defragmentation", leader => leader.CtlAsync("defrag", "--cluster")),
        new("a copy for the archive", leader => leader.CtlAsync("backup", "now")),
        new("a change of CA", _ => ChangeCaAsync()),
        new("a mistake, and its undo", UndoAsync),
        new("a look around", LookAsync),
    ];

    private async Task SnapshotAsync(Machine leader)
    {
        string file = Path.Combine(site.Scratch, "snapshot.db");
        await leader.CtlAsync("snapshot", "save", file);
        await leader.RunAsync("tenetutl", "snapshot", "status", file);
    }

    private async Task ChangeCaAsync()
    {
        await site.First.CtlAsync("ca", "rotate");
        await site.IssueFilesAsync();
        await application.GoesOnAsync("with two CAs", stop);
        await site.First.CtlAsync("ca", "retire");
    }

    private static async Task UndoAsync(Machine leader)
    {
        string value = $"{RunLog.Now}";
        await leader.CtlAsync("put", Keys.OfTools + "setting", value);
        string deletion = await leader.CtlAsync("del", Keys.OfTools, "--prefix", "-w", "json");
        await leader.CtlAsync("rollback", $"--only={JsonElement.Parse(deletion).GetProperty("header").GetProperty("revision")}", "--yes");
        string found = await leader.CtlAsync("get", Keys.OfTools + "setting", "--print-value-only");
        SoakFailedException.ThrowUnless(found.TrimEnd() == value, $"the rollback has brought back '{found}', and not '{value}'");
    }

    private async Task LookAsync(Machine leader)
    {
        await leader.CtlAsync("usage");
        await leader.CtlAsync("top");

        // A time could lie in the last outage. Nobody knows its revision, and the commands refuse to guess.
        long earlier = Math.Max(1, application.Recorder.Revision - 500);
        await leader.CtlAsync("history", "/soak/limited/", $"--since={earlier}");
        await leader.CtlAsync("diff", "/soak/small/", $"--from={earlier}");
        await leader.CtlAsync("export", "/soak/large/");
        await leader.TryAsync("tenetctl", "status", $"--bundle={Path.Combine(site.Scratch, "bundle.json")}");
        string[] curl = ["--silent", "--show-error", "--fail", "--noproxy", "*", "--cacert", leader.Pki("ca.crt"), "--cert", leader.Pki("root.crt"), "--key", leader.Pki("root.key")];
        await Tool.OutputAsync("curl", [.. curl, "--location", "--header", "Accept: text/html", leader.Endpoint + "/"]);
        await Tool.OutputAsync("curl", [.. curl, leader.Endpoint + "/v3/kv/range", "--data", """{"key": "Lw==", "range_end": "MA==", "count_only": true}"""]);
    }
}
