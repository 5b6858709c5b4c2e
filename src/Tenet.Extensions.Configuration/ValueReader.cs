using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Tenet.KeyFiles;

namespace Tenet.Extensions.Configuration;

/// <summary>Converts a key and its value to settings.</summary>
internal sealed class ValueReader(TenetConfigurationOptions options)
{
    public string TextOf(ReadOnlyMemory<byte> value) => options.Format == TenetValueFormat.Yaml ? YamlSettings.TextOf(value) : Encoding.UTF8.GetString(value.Span);

    /// <summary>Gets the name of the setting or section for a key without the prefix.</summary>
    public string NameOf(string key) => string.Join(ConfigurationPath.KeyDelimiter, key.Split(options.Separator, StringSplitOptions.RemoveEmptyEntries));

    /// <param name="key">The key without the prefix.</param>
    /// <param name="value">Its value.</param>
    /// <exception cref="FormatException">The value does not match the format.</exception>
    public IEnumerable<KeyValuePair<string, string?>> Read(string key, string value)
    {
        string name = NameOf(key);
        try
        {
            return options.Format switch
            {
                TenetValueFormat.Json => [.. Json(value).Select(setting => Below(name, setting.Key, setting.Value))],
                TenetValueFormat.Yaml => [.. YamlSettings.Read(value).Select(setting => Below(name, setting.Name, setting.Value))],
                _ => [new(name, value)],
            };
        }
        catch (Exception failure) when (failure is JsonException or FormatException or KeyFileException or InvalidDataException or InvalidOperationException or ArgumentException)
        {
            throw new FormatException($"the value of {Described(key)} is not {options.Format.ToString().ToUpperInvariant()}: {failure.Message}", failure);
        }
    }

    /// <summary>An empty YAML file is valid, but it is also what a failed command leaves.</summary>
    /// <returns>Null if there is nothing to say about a value that was read.</returns>
    public FormatException? RemarkOn(string key, string value) =>
        options.Format == TenetValueFormat.Yaml && string.IsNullOrWhiteSpace(value) ? new($"the value of {Described(key)} is empty, so it has no settings") : null;

    private static string Described(string key) => key.Length == 0 ? "the prefix's own key" : $"'{key}'";

    private static KeyValuePair<string, string?> Below(string name, string setting, string? value) =>
        new(name.Length == 0 ? setting : setting.Length == 0 ? name : ConfigurationPath.Combine(name, setting), value);

    /// <summary>Parses JSON as .NET parses appsettings.json.</summary>
    private static IEnumerable<KeyValuePair<string, string?>> Json(string value)
    {
        using MemoryStream stream = new(Encoding.UTF8.GetBytes(value));
        IConfigurationRoot root = new ConfigurationBuilder().AddJsonStream(stream).Build();
        IConfigurationProvider parsed = root.Providers.Single();

        // A section and a null look alike in the list, but only a null hides the value of a lower source.
        return root.AsEnumerable().Where(setting => parsed.TryGet(setting.Key, out _));
    }
}
