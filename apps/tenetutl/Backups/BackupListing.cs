using System.Globalization;
using System.Text.Json;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Offline.Archives;

namespace Tenet.Utl.Backups;

/// <summary><c>backup list</c>.</summary>
internal static class BackupListing
{
    public static Command Create(BackupFlags flags) => new("list", "Lists which revisions and times can be restored")
    {
        Example = "tenetutl backup list --backup-url file:///mnt/backup",
        Run = invocation => flags.RunAsync(invocation, (archive, _) => List(invocation, archive, flags.WantsJson)),
    };

    private static int List(Invocation invocation, ArchiveReader archive, bool asJson)
    {
        Timelines timelines = archive.Timelines;
        IReadOnlyList<Timeline> listed = archive.NamedOrAll();
        Timeline? newest = timelines.Newest();
        if (asJson)
            BackupFlags.WriteJson(invocation, json => WriteJson(json, listed, newest));
        else
            WriteText(invocation, listed, timelines.All.Count > 1 ? newest : null);
        return listed.Any(static each => each.Catalog.Bases.Count > 0)
            ? ExitCode.Success
            : throw new CommandException(ExitCode.Error, "nothing can be restored: the archive has no copy of the database");
    }

    private static void WriteText(Invocation invocation, IReadOnlyList<Timeline> timelines, Timeline? newest)
    {
        OutputWriter output = invocation.Console.Out;
        List<IReadOnlyList<string>> rows = [.. timelines.SelectMany(static each => each.Catalog.Windows().Select(window => Row(each.Cluster, window)))];
        output.Write(TextTable.Draw(["cluster", "from revision", "of", "to revision", "of", "to index"], rows));
        foreach (TimelineOrigin origin in timelines.Select(static each => each.Origin).OfType<TimelineOrigin>())
            output.Line(TerminalText.Safe($"{origin.Cluster} was restored at {ArchivePoint.Text(origin.RestoredAt)} from {origin.Parent}, {origin.Fork}"));
        foreach (ArchiveCatalog catalog in timelines.Select(static each => each.Catalog).Where(static each => each.Windows() is [.., var last] && last.To.Index < each.End.Index))
            output.Line($"{catalog.Cluster} has entries up to {catalog.End}, but some before them are missing");
        if (newest is not null)
            output.Line($"commands follow {newest.Cluster} unless --cluster names another");
        foreach ((string cluster, RestoreWindow window) in timelines.SelectMany(static each => each.Catalog.Windows().Select(window => (each.Cluster, window))))
        {
            BackupFlags.Tell(invocation, "from", ArchiveMoment.PointOf(cluster, window.From));
            BackupFlags.Tell(invocation, "  to", ArchiveMoment.PointOf(cluster, window.To));
        }
    }

    private static string[] Row(string cluster, RestoreWindow window) =>
    [
        cluster,
        window.From.Revision.ToString(CultureInfo.InvariantCulture),
        ArchivePoint.Text(window.From.Time),
        window.To.Revision.ToString(CultureInfo.InvariantCulture),
        ArchivePoint.Text(window.To.Time),
        window.To.Index.ToString(CultureInfo.InvariantCulture),
    ];

    private static void WriteJson(Utf8JsonWriter json, IReadOnlyList<Timeline> timelines, Timeline? newest)
    {
        json.WriteString("newest", newest?.Cluster);
        json.WriteStartArray("timelines");
        foreach ((ArchiveCatalog catalog, TimelineOrigin? origin) in timelines)
        {
            json.WriteStartObject();
            json.WriteString("cluster", catalog.Cluster);
            if (origin is not null)
            {
                json.WriteString("parent", origin.Parent);
                BackupFlags.Write(json, "fork", origin.Parent, origin.Fork);
                json.WriteString("restored_at", ArchivePoint.Text(origin.RestoredAt));
            }

            if (catalog.Proofs.MaxBy(static each => (each.Last.Index, each.Last.Time)) is { } proof)
                BackupFlags.Write(json, "proof", catalog.Cluster, proof.Last);
            WriteWindows(json, catalog);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteWindows(Utf8JsonWriter json, ArchiveCatalog catalog)
    {
        json.WriteStartArray("windows");
        foreach ((ArchivePoint from, ArchivePoint to) in catalog.Windows())
        {
            json.WriteStartObject();
            BackupFlags.Write(json, "from", catalog.Cluster, from);
            BackupFlags.Write(json, "to", catalog.Cluster, to);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
