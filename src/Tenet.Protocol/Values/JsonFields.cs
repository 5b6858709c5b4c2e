using System.Text.Json;

namespace Tenet.Protocol.Values;

/// <summary>Finds a field of a JSON object, and reads no further.</summary>
internal static class JsonFields
{
    /// <summary>The JSON of a field's value. It is empty if the field is absent, or the bytes up to its end are no JSON.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> json, ReadOnlySpan<byte> name)
    {
        if (!json.TrimStart(" \t\r\n"u8).StartsWith("{"u8))
            return [];
        try
        {
            Utf8JsonReader reader = new(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
            reader.Read();
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                bool isWanted = reader.ValueSpan.SequenceEqual(name);
                reader.Read();
                int start = (int)reader.TokenStartIndex;
                reader.Skip();
                if (isWanted)
                    return json[start..(int)reader.BytesConsumed];
            }

            return [];
        }
        catch (JsonException)
        {
            return [];
        }
    }

    /// <summary>What is between the quotes of a field that is a string; otherwise nothing.</summary>
    public static ReadOnlySpan<byte> Text(ReadOnlySpan<byte> json, ReadOnlySpan<byte> name) => Find(json, name) is [(byte)'"', .. var text, _] ? text : [];
}
