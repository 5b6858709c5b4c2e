using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Tenet.Client;

namespace Tenet.Orleans;

/// <summary>The values in the cluster: JSON, with the names that Orleans gives to the properties.</summary>
[JsonSourceGenerationOptions(UseStringEnumConverter = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(MembershipEntry))]
[JsonSerializable(typeof(GrainAddress))]
[JsonSerializable(typeof(ReminderEntry))]
[JsonSerializable(typeof(DateTime))]
internal sealed partial class StoredValues : JsonSerializerContext
{
    public static T Read<T>(KeyValue item, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(item.Value.Span, type) ?? throw new JsonException("it is null");
        }
        catch (Exception failure) when (failure is JsonException or FormatException)
        {
            throw new OrleansException($"the value of {item.KeyText} is not a {typeof(T).Name}; correct or delete it: {failure.Message}");
        }
    }
}
