using System.Text.Json;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Offline.Archives;
using Tenet.Offline.Output;

namespace Tenet.Utl.Backups;

/// <summary><c>backup verify</c>.</summary>
internal static class BackupVerification
{
    public static Command Create(BackupFlags flags) => new("verify", "Reads the whole timeline and checks it")
    {
        Run = invocation => flags.RunAsync(invocation, (archive, cancellation) =>
        {
            Timeline timeline = archive.Holding(default);
            ArchiveFindings found = Examine(invocation, archive, timeline, cancellation);
            found = found with { Problems = [.. archive.Timelines.Damage, .. found.Problems] };
            if (flags.WantsJson)
                BackupFlags.WriteJson(invocation, json => WriteJson(json, timeline, found));
            else
                WriteText(invocation.Console.Out, archive.Timelines.All.Count > 1 ? timeline : null, found);
            return found.Problems.Count == 0 ? ExitCode.Success : ExitCode.Error;
        }),
    };

    private static ArchiveFindings Examine(Invocation invocation, ArchiveReader archive, Timeline timeline, CancellationToken cancellation)
    {
        IProgressLine progress = ProgressLine.Of(invocation.Console);
        using var line = progress as IDisposable;
        return ArchiveExamination.Verify(archive.Objects, timeline.Catalog, progress, cancellation);
    }

    private static void WriteText(OutputWriter output, Timeline? oneOfSeveral, ArchiveFindings found)
    {
        if (oneOfSeveral is not null)
            output.Line($"the timeline of the cluster {oneOfSeveral.Cluster}; --cluster chooses another");
        foreach (string line in found.Notes.Select(static note => $"note: {note}").Concat(found.Problems))
            output.Line(TerminalText.Safe(line));
        foreach ((int number, IReadOnlyList<ObjectName> side) in found.Sides.Index())
        {
            foreach (ObjectName name in side)
                output.Line($"side {number + 1}: {name}");
        }

        output.Line($"{found.Objects} objects, {found.Problems.Count} problems");
    }

    private static void WriteJson(Utf8JsonWriter json, Timeline timeline, ArchiveFindings found)
    {
        json.WriteString("cluster", timeline.Cluster);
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
