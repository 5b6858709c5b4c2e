using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Google.Protobuf;
using Tenet.Foundation.Text;
using Tenet.Protocol.Values;
using Tenet.Undo.Values;

namespace Tenet.Undo.Kubernetes;

/// <summary>How two values of a key differ: by fields if they are Kubernetes' objects, by lines if they are text, and else by their form and size.</summary>
/// <param name="Lines">What differs.</param>
/// <param name="Summary">What to say if there are no lines. It is printable ASCII.</param>
internal sealed partial record ValueComparison(IEnumerable<ChangedLine> Lines, string Summary)
{
    /// <summary>A value that does not exist is null.</summary>
    public static ValueComparison Of(ByteString key, ByteString? before, ByteString? after, bool showsSecrets, Lazy<KubernetesDecoder> decoder)
    {
        ByteString[] values = [.. new[] { before, after }.OfType<ByteString>()];
        int secrets = values.Count(value => KubernetesSecrets.IsSecret(key.Span, value.Span));

        // The value beside a Secret may be a copy of its data, so both are hidden.
        bool hides = secrets > 0 && !showsSecrets;
        bool mayHaveFields = secrets > 0 ? secrets == values.Length : values.All(value => KubernetesObjects.IsObject(key.Span, value.Span));
        JsonObject[] objects = mayHaveFields ? [.. values.Select(value => decoder.Value.TryRead(value.Memory)).OfType<JsonObject>()] : [];
        if (objects.Length == values.Length)
        {
            if (secrets > 0 && showsSecrets)
                Array.ForEach(objects, KubernetesSecrets.Reveal);
            return OfObjects(before is null ? null : objects[0], after is null ? null : objects[^1], hides);
        }

        bool hasLines = !hides && values.All(IsText);
        return new(hasLines ? TextDifference.Of(before?.ToStringUtf8(), after?.ToStringUtf8()) : [], Describe(values, hides));
    }

    private static ValueComparison OfObjects(JsonObject? old, JsonObject? fresh, bool hides)
    {
        bool sameManagers = TakeManagedFields(old)?.ToJsonString() == TakeManagedFields(fresh)?.ToJsonString();
        FieldDifference difference = new(field => hides && KubernetesSecrets.IsHidden(field));
        return new(
            difference.Of(old is null ? null : new(old), fresh is null ? null : new(fresh)),
            sameManagers ? "the same fields, stored as other bytes" : "only metadata.managedFields differs");
    }

    /// <summary>What programs note of each other's changes is longer than the rest, so kubectl leaves it out too.</summary>
    private static JsonNode? TakeManagedFields(JsonObject? value) =>
        value?["metadata"] is IDictionary<string, JsonNode?> metadata && metadata.Remove("managedFields", out JsonNode? taken) ? taken : null;

    private static bool IsText(ByteString value) => Utf8.IsValid(value.Span) && !value.Span.Contains((byte)0) && !value.Span.StartsWith(KubernetesObjects.EncryptionMark);

    private static string Describe(ByteString[] values, bool hides)
    {
        IEnumerable<string> forms = values.Select(value => FormOf(value.Span) ?? (hides ? "a Secret (hidden)" : "binary")).Distinct();
        return $"{string.Join(" -> ", forms)}, {string.Join(" -> ", values.Select(static value => ByteCounts.Format(value.Length)))}";
    }

    private static string? FormOf(ReadOnlySpan<byte> value)
    {
        const int HeadMax = 256;
        if (!value.StartsWith(KubernetesObjects.EncryptionMark))
            return KubernetesObjects.IsCbor(value) ? "a Kubernetes object in CBOR" : null;
        Match head = Encryption().Match(Encoding.Latin1.GetString(value[..Math.Min(value.Length, HeadMax)]));
        return head.Success ? head.Result("encrypted by Kubernetes (${provider}, key ${key})") : "encrypted by Kubernetes";
    }

    [GeneratedRegex("^k8s:enc:(?<provider>[a-z]+):v[0-9]+:(?<key>[ -9;-~]+):")]
    private static partial Regex Encryption();
}
