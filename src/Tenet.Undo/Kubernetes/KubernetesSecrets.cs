using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Tenet.Protocol.Values;
using Tenet.Undo.Values;

namespace Tenet.Undo.Kubernetes;

/// <summary>
/// Which values are Secrets, and which of their fields must not be shown unasked. The console's secrets.js follows this rule step by step, and both are
/// tested with the cases in secret-cases.json.
/// </summary>
internal static partial class KubernetesSecrets
{
    /// <summary>Whether a value is a Secret or a list with one, in protobuf, JSON or YAML. A damaged one counts too.</summary>
    public static bool IsSecret(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        const int EnvelopeHead = 24;
        if (value.StartsWith(KubernetesObjects.EncryptionMark))
            return false;
        if (key.StartsWith("/registry/secrets/"u8))
            return true;
        if (value.StartsWith(KubernetesObjects.ProtobufMark))
            return value[..Math.Min(value.Length, EnvelopeHead)].IndexOf("\u0006Secret"u8) >= 0;
        if (value.IndexOf("Secret"u8) < 0)
            return false;
        string text = Encoding.UTF8.GetString(value);
        return KindInJson(text) switch
        {
            null => Kind().IsMatch(text),

            // Many objects refer to a Secret by its kind.
            [_, ..] kind when !kind.EndsWith("List", StringComparison.Ordinal) => kind == "Secret",
            _ => Kind().IsMatch(text) && Data().IsMatch(text),
        };
    }

    /// <summary>Whether a field of a Secret is hidden with all below it. Annotations are, because kubectl and other tools keep copies of the data there.</summary>
    public static bool IsHidden(Field field) => field switch
    {
        { Parent: null } => false,
        { Parent.Parent: null, Name: "apiVersion" or "kind" or "type" or "immutable" } => field.Value is not JsonValue,
        { Parent.Parent: null, Name: "metadata" or "data" or "stringData" } or { Parent: { Name: "metadata", Parent.Parent: null }, Name: "annotations" } => field.Value is not JsonObject,
        { Parent.Parent: null } or { Parent.Name: "data" or "stringData" or "annotations" } => true,
        _ => field.Name.StartsWith("field ", StringComparison.Ordinal),
    };

    /// <summary>Rewrites a Secret as people write it: what is text stands in stringData, and only the rest stays in Base64.</summary>
    public static void Reveal(JsonObject secret)
    {
        if (secret["data"] is not JsonObject data || secret.ContainsKey("stringData"))
            return;
        secret.Remove("data");
        foreach ((string name, JsonNode? value) in data)
        {
            string? text = TextIn(Field.TextOf(value));
            JsonNode target = secret[text is null ? "data" : "stringData"] ??= new JsonObject();
            target[name] = text ?? value?.DeepClone();
        }
    }

    /// <returns>Empty if the text has no kind or does not begin as a JSON object; null if it begins so and is none.</returns>
    private static string? KindInJson(string text)
    {
        if (!text.AsSpan().TrimStart().StartsWith('{'))
            return "";
        try
        {
            using JsonDocument json = JsonDocument.Parse(text, new JsonDocumentOptions { MaxDepth = KubernetesDecoder.DepthMax });
            return json.RootElement.TryGetProperty("kind"u8, out JsonElement kind) && kind.ValueKind == JsonValueKind.String ? kind.GetString() : "";
        }
        catch (Exception damage) when (damage is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static string? TextIn(string? base64)
    {
        byte[]? bytes = base64 is not null && Base64.IsValid(base64) ? Convert.FromBase64String(base64) : null;
        return bytes is not null && Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : null;
    }

    [GeneratedRegex("""\bkind["']?\s*:\s*["']?Secret(List)?\b""")]
    private static partial Regex Kind();

    [GeneratedRegex("""\b(data|stringData)["']?\s*:""")]
    private static partial Regex Data();
}
