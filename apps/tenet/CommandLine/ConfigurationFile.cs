using Tenet.Foundation.Text;
using Tenet.Hosting.Settings;
using YamlDotNet.Core;

namespace Tenet.App.CommandLine;

/// <summary>
/// Reads the file of <c>--config-file</c> as flag values, in YAML or JSON, which is a subset of YAML (docs/spec/api.md, 6.4). Unknown keys
/// are refused; etcd ignores them, so that a misspelt limit has no effect until it is needed. After an error reading continues, so that all
/// errors are reported.
/// </summary>
internal sealed class ConfigurationFile
{
    /// <summary>The prefix of keys that are ignored, for YAML anchors.</summary>
    private const string OwnKeys = "x-";

    /// <summary>A smaller number was probably meant as seconds or hours.</summary>
    private const int PlausibleNanosecondsMin = 1_000_000;

    private readonly FlagValues _values;
    private readonly string _path;

    private ConfigurationFile(string path, FlagValues values)
    {
        _path = path;
        _values = values;
    }

    /// <summary>The file that the flag or its variable names; empty for none.</summary>
    public static string PathOf(FlagValues flags, IReadOnlyDictionary<string, string> variables) =>
        flags.Text("config-file") is { Length: > 0 } given ? given : variables.GetValueOrDefault("ETCD_CONFIG_FILE", "");

    /// <summary>Sets the flags from the file.</summary>
    /// <exception cref="FlagsRefusedException">The file cannot be read.</exception>
    public static void Read(string path, FlagValues values) => Read(path, ConfigurationText.Read(path), values);

    /// <summary>Sets the flags from the text of a file.</summary>
    /// <exception cref="FlagsRefusedException">It is not YAML.</exception>
    public static void Read(string path, string text, FlagValues values)
    {
        YamlNode? root;
        try
        {
            root = YamlReader.Read(text);
        }
        catch (YamlException malformed)
        {
            throw new FlagsRefusedException($"{path}, line {malformed.Start.Line}: {malformed.InnerException?.Message ?? malformed.Message}".ReplaceLineEndings(" "));
        }

        if (root is null or { IsNull: true })
            return;
        ConfigurationFile file = new(path, values);
        file.Try(null, () => file.ReadMap(root, "", ConfigurationKeys.Top));
    }

    private void ReadMap(YamlNode node, string prefix, IReadOnlyList<ConfigurationKey> keys)
    {
        if (node is not YamlMap map)
            throw Wrong(node, prefix.Length == 0 ? "the file must consist of keys and values" : $"{prefix.TrimEnd('.')} must contain keys and values");
        (YamlEntry Entry, ConfigurationKey? Key)[] entries = [.. map.Entries.Select(entry => (entry, Find(entry.Key.Value, keys)))];
        // If a key exists in two spellings, the exact one is used, as in etcd.
        foreach ((YamlEntry entry, ConfigurationKey? key) in entries.OrderBy(static pair => pair.Key?.Name == pair.Entry.Key.Value))
            Try(key?.Flag, () => ReadEntry(entry, prefix, key, keys));
    }

    private static ConfigurationKey? Find(string name, IReadOnlyList<ConfigurationKey> keys) =>
        keys.FirstOrDefault(key => key.Name == name) ?? keys.FirstOrDefault(key => key.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    private void ReadEntry(YamlEntry entry, string prefix, ConfigurationKey? key, IReadOnlyList<ConfigurationKey> keys)
    {
        if (key is null)
            ReadUnknown(entry, prefix, keys);
        // A key without a value has no effect.
        else if (entry.Value.IsNull)
            return;
        else if (key.Instead is not null)
            Note(entry, prefix, $" ({key.Instead})");
        else if (key.Below.Length > 0)
            ReadMap(entry.Value, prefix + key.Name + ".", key.Below);
        else
            ReadValue(entry.Value, prefix, key);
    }

    private void ReadUnknown(YamlEntry entry, string prefix, IReadOnlyList<ConfigurationKey> keys)
    {
        string name = entry.Key.Value;
        if (name.StartsWith(OwnKeys, StringComparison.Ordinal))
            return;
        string hint = Hint(prefix, name, keys);
        if (!entry.Value.IsNull)
            throw Wrong(entry.Key, $"unknown key \"{prefix}{ShownSettings.Name(name)}\"{hint}");
        Note(entry, prefix, hint);
    }

    private void Note(YamlEntry entry, string prefix, string hint) =>
        _values.Notes.Add($"{_path}, line {entry.Key.Line}: {prefix}{ShownSettings.Name(entry.Key.Value)} has no effect{hint}");

    /// <summary>Continues after an error.</summary>
    private void Try(Flag? flag, Action read)
    {
        try
        {
            read();
        }
        catch (FlagsRefusedException refused)
        {
            _values.Refuse(flag, refused);
        }
    }

    private void ReadValue(YamlNode node, string prefix, ConfigurationKey key)
    {
        string name = prefix + key.Name;
        string? value = key.IsList ? List(node, name) : key.Flag?.Kind switch
        {
            FlagKind.Switch => (node as YamlScalar)?.Switch ?? throw Wrong(node, $"{name} must be true or false, without quotes"),
            FlagKind.Integer or FlagKind.Unsigned => (node as YamlScalar)?.Number ?? throw Wrong(node, $"{name} must be a whole number, without quotes"),
            FlagKind.Duration => Duration(node, name),
            FlagKind.Text when key.Flag.Unit is not null && node is YamlScalar time => DurationText.WithoutDays(time.Value),
            // A number or boolean is accepted as text: 0123 can be a name.
            _ => (node as YamlScalar)?.Value ?? throw Wrong(node, $"{name} must be a single text, as for the flag (put JSON in single quotes, and commas between items)"),
        };
        if (key.Flag is null)
        {
            if (key.HarmlessValues is { Length: > 0 } harmless && !harmless.Contains(value ?? ""))
                throw Wrong(node, $"{name} is not supported with this value");
            return;
        }

        // An empty list, text or URL means the default.
        if (string.IsNullOrEmpty(value))
            return;
        if (_values.Set(key.Flag, value) is not { } problem)
            return;
        throw key.Flag.Kind switch
        {
            FlagKind.Urls => new FlagsRefusedException($"unexpected error setting up {name}: {problem}") { GoesToStandardError = true },
            FlagKind.Choice when name == "initial-cluster-state" => new FlagsRefusedException($"unexpected clusterState \"{ShownSettings.Refused(value)}\""),
            _ => Wrong(node, $"invalid value \"{ShownSettings.Refused(value)}\" for {name}: {problem}"),
        };
    }

    private string List(YamlNode node, string name) => node switch
    {
        YamlScalar text => text.Value,
        YamlList list => string.Join(',', list.Items.Select(item => item.IsNull ? "" : (item as YamlScalar)?.Value ?? throw Wrong(item, $"{name} must be a list of texts"))),
        _ => throw Wrong(node, $"{name} must be a list, such as [one, two]"),
    };

    /// <summary>A duration has a unit, as on the command line, or is a number of nanoseconds, as in etcd's file.</summary>
    private string Duration(YamlNode node, string name) => node switch
    {
        YamlScalar { Number: { } number } => Nanoseconds(node, name, number),
        YamlScalar text when DurationText.TryParse(text.Value, out _, out _) => DurationText.WithoutDays(text.Value),
        _ => throw Wrong(node, $"{name} must be a duration such as 500ms, 10s, 5m, 12h or 30d, or a whole number of nanoseconds without quotes"),
    };

    private string Nanoseconds(YamlNode node, string name, string number)
    {
        if (GoNumber.Whole(number, long.MinValue, long.MaxValue, out _) is not { } count)
            throw Wrong(node, $"{name}: {number} is out of range");
        if (count > 0 && count < PlausibleNanosecondsMin)
            _values.Notes.Add($"{_path}, line {node.Line}: {name} is {count} nanoseconds (add a unit, such as {count}s or {count}h)");
        return $"{count}ns";
    }

    /// <summary>Gets the correct key for a flag that has another name in the file, or else the most similar key.</summary>
    private static string Hint(string prefix, string text, IReadOnlyList<ConfigurationKey> keys)
    {
        if (FlagTable.Find(text) is { } flag && Place(flag, "", ConfigurationKeys.Top) is { } place)
            return $" (use {place})";
        if (prefix.Length == 0 && FlagTable.Find(text) is not null)
            return " (this setting exists as a flag only)";
        return NearestName.Find(text, keys.Select(key => key.Name)) is { } nearest ? $" (did you mean {prefix}{nearest}?)" : "";
    }

    private static string? Place(Flag flag, string prefix, IReadOnlyList<ConfigurationKey> keys)
    {
        foreach (ConfigurationKey key in keys)
        {
            if (key.Flag?.Name == flag.Name)
                return prefix + key.Name;
            if (Place(flag, prefix + key.Name + ".", key.Below) is { } below)
                return below;
        }

        return null;
    }

    private FlagsRefusedException Wrong(YamlNode node, string problem) => new($"{_path}, line {node.Line}: {problem}");
}
