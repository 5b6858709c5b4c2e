using Tenet.Foundation.Text;

namespace Tenet.KeyFiles;

/// <summary>Reads a YAML file that is the value of one key, by the rules of an import.</summary>
internal static class YamlSettings
{
    private static readonly KeyFileLimits s_limits = new(64 << 20, 500_000, "Split it over several keys.");

    /// <summary>The text of a value in any Unicode encoding. Other bytes are kept, so that <see cref="Read"/> can name them.</summary>
    public static string TextOf(ReadOnlyMemory<byte> value)
    {
        try
        {
            return ByteText.Decode(FileText.Of(value).Span);
        }
        catch (KeyFileException)
        {
            return ByteText.Decode(value.Span);
        }
    }

    /// <returns>The settings, with colons between the parts of their names. A file that is one scalar has a setting with an empty name.</returns>
    /// <exception cref="KeyFileException">The text is invalid or too large.</exception>
    public static IReadOnlyList<Setting> Read(string text)
    {
        YamlEvents events = new(FileText.Of(ByteText.Encode(text)));
        events.MoveNext();
        KeyFileReader.SkipEmptyDocuments(events);
        if (events.Current is null)
            return [];
        YamlTree tree = new(events, s_limits, keepsBase64: true);
        KeyFileReader.RequireEnd(events, "put each into a key of its own");
        return new AppSettings(tree, KeyFileFormat.Yaml, s_limits).ReadAsValue();
    }
}
