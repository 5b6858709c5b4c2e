using Google.Protobuf;
using Tenet.Client.Past.Plans;
using Tenet.CommandLine;
using Tenet.Ctl.Usage;

namespace Tenet.Ctl.Changes;

/// <summary>A remark on some keys, as text and as JSON. One without keys is not written.</summary>
internal static class NoteReports
{
    public static void Write(this KeyNote note, OutputWriter output, long shownMax)
    {
        if (note.Count == 0)
            return;
        output.Line($"{Heading(note)} ({note.Count:N0}):");
        int shown = (int)Math.Min(shownMax, note.Keys.Count);
        foreach (ByteString key in note.Keys.Take(shown))
            output.Line($"  {PrintedText.Name(key.Span)}");
        if (note.Count > shown)
            output.Line($"  and {note.Count - shown:N0} more");
    }

    public static void Write(this KeyNote note, GoJsonWriter json)
    {
        if (note.Count == 0)
            return;
        json.Name(note.Name).BeginObject().Name("text").Text(Heading(note)).Name("count").Number(note.Count).Name("keys").BeginArray();
        foreach (ByteString key in note.Keys)
            json.Bytes(key.Span);
        json.EndArray().EndObject();
    }

    private static string Heading(KeyNote note) => note.Name switch
    {
        "left_out_expired" => $"{note.Text}. --restore-expired brings them back without one",
        "left_out_leased" => $"{note.Text} and --keep-leased is set",
        "left_out_locks" => $"{note.Text}. --include-locks rolls them back too",
        _ => note.Text,
    };
}
