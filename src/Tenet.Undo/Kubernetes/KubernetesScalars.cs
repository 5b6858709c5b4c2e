using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using Tenet.Foundation.Logging;
using Tenet.Undo.Values;
using static Google.Protobuf.WireFormat;

namespace Tenet.Undo.Kubernetes;

/// <summary>How Kubernetes' JSON writes the types that are no objects there, and what is shown of a field without a known type.</summary>
internal static class KubernetesScalars
{
    private const int GuessedDepthMax = 16;

    /// <summary>The table names messages with a capital or with their version.</summary>
    public static bool Has(string type) => type.All(char.IsAsciiLetterLower);

    /// <summary>Whether the type is no message in protobuf either.</summary>
    public static bool IsPlain(string type) => type is "string" or "bytes" or "bool" or "int" or "double";

    public static WireType WireOf(string type) => type switch
    {
        "bool" or "int" => WireType.Varint,
        "double" => WireType.Fixed64,
        _ => WireType.LengthDelimited,
    };

    public static JsonNode? Read(string type, WireField field) => type switch
    {
        "string" => Text(field),
        "bytes" => Convert.ToBase64String(field.Bytes.Span),
        "bool" => field.Integer != 0,
        "int" => field.Integer,
        "double" => Real(field),
        "time" or "microtime" when field.Bytes.IsEmpty => null,
        _ => FromMessage(type, field),
    };

    public static string Text(WireField field) => Utf8.IsValid(field.Bytes.Span)
        ? Encoding.UTF8.GetString(field.Bytes.Span)
        : string.Concat(field.Bytes.ToArray().Select(static one => one is >= 0x20 and < 0x7f and not (byte)'\\' ? $"{(char)one}" : $"\\x{one:x2}"));

    public static JsonNode? Json(ReadOnlySpan<byte> json) =>
        JsonNode.Parse(json, documentOptions: new JsonDocumentOptions { AllowDuplicateProperties = false, MaxDepth = KubernetesDecoder.DepthMax });

    /// <summary>Adds fields by their numbers, so that a change in a field of a newer Kubernetes is seen.</summary>
    public static JsonObject AddUnknown(JsonObject target, IEnumerable<IGrouping<int, WireField>> fields, int depth = 0)
    {
        foreach (IGrouping<int, WireField> values in fields)
        {
            JsonNode[] nodes = [.. values.Select(value => Guess(value, depth))];
            target[$"field {values.Key}"] = nodes is [var only] ? only : new JsonArray(nodes);
        }

        return target;
    }

    private static JsonNode Guess(WireField field, int depth)
    {
        if (field.Wire == WireType.Varint)
            return field.Integer;

        // A message often begins with the byte of a line feed.
        ReadOnlySpan<byte> bytes = field.Bytes.Span;
        bool isText = Utf8.IsValid(bytes) && !bytes.StartsWith((byte)'\n') && !bytes.ContainsAnyInRange<byte>(0, 8) && !bytes.ContainsAnyInRange<byte>(11, 31);
        bool mayBeMessage = !isText && field.Wire == WireType.LengthDelimited && depth < GuessedDepthMax;
        return mayBeMessage && WireField.TryParse(field.Bytes) is { } fields ? AddUnknown([], fields, depth + 1) : Text(field);
    }

    private static JsonNode Real(WireField field)
    {
        double number = BinaryPrimitives.TryReadDoubleLittleEndian(field.Bytes.Span, out double read) ? read : 0;
        return double.IsFinite(number) ? number : number.ToString(CultureInfo.InvariantCulture);
    }

    private static JsonNode? FromMessage(string type, WireField message)
    {
        ILookup<int, WireField> fields = WireField.Parse(message.Bytes);
        (WireField first, WireField second) = (fields[1].LastOrDefault(), fields[2].LastOrDefault());
        return (type, fields.Select(static field => field.Key).DefaultIfEmpty().Max()) switch
        {
            ("time", <= 2) when Second(first.Integer) is { } time => $"{time}Z",
            ("microtime", <= 2) when Second(first.Integer) is { } time => $"{time}.{second.Integer / 1000:D6}Z",
            ("duration", <= 1) => Duration(first.Integer),
            ("quantity", <= 1) => first.Bytes.IsEmpty ? "0" : Text(first),
            ("intorstring", <= 3) when first.Integer == 1 => Text(fields[3].LastOrDefault()),
            ("intorstring", <= 3) => second.Integer,
            ("json", <= 1) => first.Bytes.IsEmpty ? null : Json(first.Bytes.Span),
            _ => Guess(message, 0),
        };
    }

    private static string Duration(long nanoseconds) =>
        nanoseconds % TimeSpan.NanosecondsPerTick == 0 ? GoDuration.Format(new TimeSpan(nanoseconds / TimeSpan.NanosecondsPerTick)) : $"{nanoseconds}ns";

    private static string? Second(long unix) => unix >= DateTimeOffset.MinValue.ToUnixTimeSeconds() && unix <= DateTimeOffset.MaxValue.ToUnixTimeSeconds()
        ? DateTimeOffset.FromUnixTimeSeconds(unix).ToString("s", CultureInfo.InvariantCulture)
        : null;
}
