using System.Globalization;
using System.Text.Json;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Plans;
using Tenet.Client.Past.Reading;
using Tenet.Protocol.Mvccpb;

namespace Tenet.WebConsole.Undoing;

/// <summary>The parts that several answers share. Bytes are in base64, and times in milliseconds since 1970.</summary>
internal static class AnswerFields
{
    public static void WriteObject(this Utf8JsonWriter json, string name, Action<Utf8JsonWriter> fields)
    {
        json.WriteStartObject(name);
        fields(json);
        json.WriteEndObject();
    }

    public static void WriteObjects<T>(this Utf8JsonWriter json, string name, IEnumerable<T> items, Action<T> fields)
    {
        json.WriteStartArray(name);
        foreach (T item in items)
        {
            json.WriteStartObject();
            fields(item);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    /// <summary>The names are those of the gateway.</summary>
    public static void WriteKey(this Utf8JsonWriter json, KeyValue pair)
    {
        json.WriteBase64String("key", pair.Key.Span);
        json.WriteBase64String("value", pair.Value.Span);
        json.WriteNumber("create_revision", pair.CreateRevision);
        json.WriteNumber("mod_revision", pair.ModRevision);
        json.WriteNumber("version", pair.Version);
        json.WriteString("lease", pair.Lease.ToString(CultureInfo.InvariantCulture));
    }

    public static void WriteChange(this Utf8JsonWriter json, Change change)
    {
        if (change.Before is { } before)
            json.WriteObject("before", inner => inner.WriteKey(before));
        if (change.After is { } after)
            json.WriteObject("after", inner => inner.WriteKey(after));
    }

    public static void WriteTime(this Utf8JsonWriter json, DateTimeOffset? time)
    {
        if (time is { } known)
            json.WriteNumber("time", known.ToUnixTimeMilliseconds());
    }

    public static void WriteStamp(this Utf8JsonWriter json, Stamp stamp)
    {
        json.WriteNumber("revision", stamp.Revision);
        json.WriteTime(stamp.Time);
        json.WriteString("author", stamp.AuthorName);
        json.WriteString("authorKind", stamp.AuthorKindText);
    }

    public static void WriteState(this Utf8JsonWriter json, string name, PastState state) => json.WriteObject(name, inner =>
    {
        inner.WriteString("point", state.Point.ToString());
        inner.WriteNumber("revision", state.Revision);
        inner.WriteTime(state.Written);
        inner.WriteBoolean("isArchived", state.IsArchived);
    });

    public static void WriteOmissions(this Utf8JsonWriter json, Omissions omissions)
    {
        json.WriteStartArray("omissions");
        if (omissions.IsRestricted)
            json.WriteStringValue(Omissions.Restriction);
        if (omissions.UnknownAuthors is { } unknown)
            json.WriteStringValue(unknown.Message);
        json.WriteEndArray();
    }

    public static void WriteNotes(this Utf8JsonWriter json, string name, IEnumerable<KeyNote> notes) => json.WriteObjects(name, notes.Where(static note => note.Count > 0), note =>
    {
        json.WriteString("name", note.Name);
        json.WriteString("text", note.Text);
        json.WriteNumber("count", note.Count);
        json.WriteStartArray("keys");
        foreach (Google.Protobuf.ByteString key in note.Keys)
            json.WriteBase64StringValue(key.Span);
        json.WriteEndArray();
    });
}
