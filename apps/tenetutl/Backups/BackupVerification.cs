using System.Text.Json;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Offline.Archives;
using Tenet.Offline.Output;

namespace Tenet.Utl.Backups;

/// <summary><c>backup verify</c>.</summary>
internal static class BackupVerification
{
    public static Command Create(BackupFlags flags) => new("verify", "Reads the whole archive, or one timeline, and checks it")
    {
        Example = "tenetutl backup verify --backup-url file:///mnt/backup",
        Run = invocation => flags.RunAsync(invocation, (archive, cancellation) =>
        {
            ArchiveFindings found = Examine(invocation, archive, cancellation);
            if (flags.WantsJson)
                BackupFlags.WriteJson(invocation, json => WriteJson(json, found));
            else
                WriteText(invocation.Console.Out, found);
            return found.Problems.Count == 0 ? ExitCode.Success : ExitCode.Error;
        }),
    };

    private static ArchiveFindings Examine(Invocation invocation, ArchiveReader archive, CancellationToken cancellation)
    {
        using ProgressLine progress = new(invocation.Console);
        IReadOnlyList<Timeline> timelines = archive.NamedOrAll();
        ArchiveFindings all = new(0, archive.Timelines.Damage, [], []);
        foreach (Timeline timeline in timelines)
        {
            ArchiveFindings found = ArchiveExamination.Verify(archive.Objects, timeline.Catalog, progress, cancellation);
            string name = timelines.Count > 1 ? $"cluster {timeline.Cluster}: " : "";
            all = new ArchiveFindings(
                all.Objects + found.Objects,
                [.. all.Problems, .. found.Problems.Select(problem => name + problem)],
                [.. all.Notes, .. found.Notes.Select(note => name + note)],
                [.. all.Sides, .. found.Sides]);
        }

        return all;
    }

    private static void WriteText(OutputWriter output, ArchiveFindings found)
    {
        foreach (string line in found.Notes.Select(static note => $"note: {note}").Concat(found.Problems))
            output.Line(TerminalText.Safe(line));
        foreach ((int number, IReadOnlyList<ObjectName> side) in found.Sides.Index())
        {
            foreach (ObjectName name in side)
                output.Line($"side {number + 1}: {name}");
        }

        output.Line($"{found.Objects} objects, {found.Problems.Count} problems");
    }

    private static void WriteJson(Utf8JsonWriter json, ArchiveFindings found)
    {
        json.WriteNumber("objects", found.Objects);
        json.WritePropertyName("problems");
        WriteArray(json, found.Problems);
        json.WritePropertyName("notes");
        WriteArray(json, found.Notes);
        json.WriteStartArray("sides");
        foreach (IReadOnlyList<ObjectName> side in found.Sides)
            WriteArray(json, side.Select(static name => name.ToString()));
        json.WriteEndArray();
    }

    private static void WriteArray(Utf8JsonWriter json, IEnumerable<string> texts)
    {
        json.WriteStartArray();
        foreach (string text in texts)
            json.WriteStringValue(text);
        json.WriteEndArray();
    }
}
