using System.Text.Json;
using System.Text.Json.Nodes;
using Tenet.Protocol.Values;
using Tenet.Undo.Values;
using static Google.Protobuf.WireFormat;

namespace Tenet.Undo.Kubernetes;

/// <summary>Makes of a stored object what Kubernetes' JSON has for it. The console's kubernetes.js does the same, and both are tested with the same objects.</summary>
internal sealed class KubernetesDecoder(KubernetesSchema schema)
{
    public const int DepthMax = 100;

    private static readonly SchemaField[] UnknownKind = [new(1, "metadata", SchemaField.Nothing, SchemaField.Optional, "meta.k8s.io/v1.ObjectMeta")];

    /// <summary>Reads protobuf or JSON. The result is null for anything else, and for a value that is damaged or nested too deeply.</summary>
    public JsonObject? TryRead(ReadOnlyMemory<byte> value)
    {
        try
        {
            JsonObject? read = value.Span.StartsWith(KubernetesObjects.ProtobufMark)
                ? ReadEnvelope(value[KubernetesObjects.ProtobufMark.Length..])
                : KubernetesScalars.Json(value.Span) as JsonObject;
            ReadStrings(read);
            return read;
        }
        catch (Exception failure) when (failure is InvalidDataException or JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>JSON's parser finds a string that is no Unicode only when it is read. That must not happen to the caller.</summary>
    private static void ReadStrings(JsonNode? node)
    {
        _ = Field.TextOf(node);
        foreach (JsonNode? child in (node as JsonObject)?.Select(static pair => pair.Value) ?? node as JsonArray ?? [])
            ReadStrings(child);
    }

    /// <summary>The values of a field; null if they are not what the table says.</summary>
    private static WireField[]? Fitting(SchemaField field, IEnumerable<WireField> found)
    {
        WireType wire = field.Shape == SchemaField.Map ? WireType.LengthDelimited : KubernetesScalars.WireOf(field.Type);
        bool mayBePacked = field.Shape == SchemaField.List && wire == WireType.Varint;
        WireField[] values = [.. mayBePacked ? found.SelectMany(static value => value.Unpack()) : found];
        bool countFits = values.Length <= 1 || field.Shape is SchemaField.List or SchemaField.Map;
        return countFits && values.All(value => value.Wire == wire) ? values : null;
    }

    /// <summary>Go's rules for omitempty and omitzero.</summary>
    private static bool IsLeftOut(SchemaField field, WireField[] values)
    {
        if (field.Omits == SchemaField.Nothing)
            return false;
        if (field.Shape != SchemaField.Single)
            return values.Length == 0;
        bool isZero = values is [] or [{ Integer: 0, Bytes.IsEmpty: true }];
        return isZero && (field.Omits == SchemaField.EmptyMessageToo || KubernetesScalars.IsPlain(field.Type));
    }

    private JsonObject ReadEnvelope(ReadOnlyMemory<byte> envelope)
    {
        (WireField type, WireField content) = WireField.ParsePair(envelope);
        (WireField first, WireField second) = WireField.ParsePair(type.Bytes);
        (string version, string kind) = (KubernetesScalars.Text(first), KubernetesScalars.Text(second));
        return AddFields(new() { ["apiVersion"] = version, ["kind"] = kind }, schema.FieldsOf($"{version}.{kind}") ?? UnknownKind, content, 0);
    }

    private JsonObject AddFields(JsonObject target, SchemaField[] fields, WireField message, int depth)
    {
        if (depth > DepthMax)
            throw new InvalidDataException("The object is nested too deeply.");
        ILookup<int, WireField> found = WireField.Parse(message.Bytes);
        HashSet<int> known = [];
        foreach (SchemaField field in fields)
        {
            if (Fitting(field, found[field.Number]) is not { } values)
                continue;
            known.Add(field.Number);
            if (!IsLeftOut(field, values))
                AddField(target, field, values, depth + 1);
        }

        return KubernetesScalars.AddUnknown(target, found.Where(values => !known.Contains(values.Key)));
    }

    private void AddField(JsonObject target, SchemaField field, WireField[] values, int depth)
    {
        if (field.Name != SchemaField.Inlined)
            target[field.Name] = NodeOf(field, values, depth);
        else if (field.Shape == SchemaField.Single || values.Length > 0)
            AddFields(target, schema.FieldsOf(field.Type) ?? [], values.LastOrDefault(), depth);
    }

    private JsonNode? NodeOf(SchemaField field, WireField[] values, int depth) => field.Shape switch
    {
        not SchemaField.Single when values.Length == 0 => null,
        SchemaField.List => new JsonArray(Array.ConvertAll(values, value => ValueOf(field.Type, value, depth))),
        SchemaField.Map => MapOf(field.Type, values, depth),
        _ => ValueOf(field.Type, values.LastOrDefault(), depth),
    };

    private JsonObject MapOf(string type, WireField[] entries, int depth)
    {
        JsonObject map = [];
        foreach ((WireField name, WireField value) in entries.Select(static entry => WireField.ParsePair(entry.Bytes)))
            map[KubernetesScalars.Text(name)] = ValueOf(type, value, depth);
        return map;
    }

    private JsonNode? ValueOf(string type, WireField value, int depth)
    {
        if (KubernetesScalars.Has(type))
            return KubernetesScalars.Read(type, value);
        JsonObject fields = AddFields([], schema.FieldsOf(type) ?? [], value, depth);
        if (fields.Count != 1 || !fields.TryGetPropertyValue(SchemaField.WholeMessage, out JsonNode? whole))
            return fields;

        // A node can have only one parent.
        fields.Clear();
        return whole;
    }
}
