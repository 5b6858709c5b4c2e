using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Tenet.Extensions.Configuration;

/// <summary>Converts a key and its value to settings.</summary>
internal sealed class ValueReader(TenetConfigurationOptions options)
{
    /// <param name="key">The key without the prefix.</param>
    /// <param name="value">Its value.</param>
    /// <exception cref="FormatException">The value does not match the format.</exception>
    public IEnumerable<KeyValuePair<string, string?>> Read(string key, string value)
    {
        string name = string.Join(ConfigurationPath.KeyDelimiter, key.Split(options.Separator, StringSplitOptions.RemoveEmptyEntries));
        try
        {
            return options.Format switch
            {
                TenetValueFormat.Json => [.. Json(value).Select(setting => Below(name, setting.Key, setting.Value))],
                TenetValueFormat.Yaml => [.. Yaml(value).Select(setting => Below(name, setting.Name, setting.Value))],
                _ => [new(name, value)],
            };
        }
        catch (Exception failure) when (failure is JsonException or FormatException or YamlException or InvalidDataException)
        {
            throw new FormatException($"the value of '{key}' is not {options.Format.ToString().ToUpperInvariant()}: {failure.Message}", failure);
        }
    }

    private static KeyValuePair<string, string?> Below(string name, string setting, string? value) =>
        new(name.Length == 0 ? setting : setting.Length == 0 ? name : ConfigurationPath.Combine(name, setting), value);

    /// <summary>Parses JSON as .NET parses appsettings.json.</summary>
    private static IEnumerable<KeyValuePair<string, string?>> Json(string value)
    {
        using MemoryStream stream = new(Encoding.UTF8.GetBytes(value));
        IConfigurationRoot root = new ConfigurationBuilder().AddJsonStream(stream).Build();
        // Sections have no value of their own.
        return root.AsEnumerable().Where(setting => setting.Value is not null);
    }

    private static IEnumerable<(string Name, string? Value)> Yaml(string value)
    {
        YamlStream stream = [];
        stream.Load(new StringReader(value));
        return stream.Documents.Count == 0 ? [] : Settings("", stream.Documents[0].RootNode);
    }

    private static IEnumerable<(string Name, string? Value)> Settings(string name, YamlNode node) => node switch
    {
        YamlMappingNode mapping => mapping.Children.SelectMany(child => Settings(Joined(name, child.Key.ToString()), child.Value)),
        YamlSequenceNode sequence => sequence.Children.SelectMany((child, index) => Settings(Joined(name, index.ToString(System.Globalization.CultureInfo.InvariantCulture)), child)),
        YamlScalarNode scalar => [(name, scalar.Value)],
        _ => [],
    };

    private static string Joined(string name, string part) => name.Length == 0 ? part : ConfigurationPath.Combine(name, part);
}
