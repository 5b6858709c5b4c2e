using Microsoft.Extensions.Configuration;

namespace Tenet.Hosting.Settings;

/// <summary>What a member's section says. Each of its keys becomes a value, a problem or a warning.</summary>
internal sealed class SectionSettings
{
    /// <summary>The values, by the name of their flag.</summary>
    public Dictionary<string, SectionValue> Values { get; } = [];

    /// <summary>The keys as the user wrote them, by the name of their flag.</summary>
    public Dictionary<string, string> Written { get; } = [];

    /// <summary>What fails the start, with the flag that has no value because of it.</summary>
    public List<(Flag? Flag, string Text)> Problems { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <param name="section">The section <c>Tenet</c>, or that of a keyed member.</param>
    /// <param name="memberKeys">The keys of the host's keyed members.</param>
    public static SectionSettings Read(IConfigurationSection section, IReadOnlyCollection<string> memberKeys)
    {
        SectionSettings settings = new();
        bool isKeyed = section.Path != section.Key;
        foreach (IConfigurationSection entry in section.GetChildren())
        {
            if (isKeyed)
                settings.ReadEntry(entry, $"{section.Path}:", SectionKeys.Top);
            else if (BelongsToOthers(entry, memberKeys))
                continue;
            else if (FindNested(entry, SectionKeys.Top) is null && LooksLikeMember(entry))
                settings.Warnings.Add($"{entry.Path} has no effect: it is not a setting, and this host has no member with that key");
            else
                settings.ReadEntry(entry, "", SectionKeys.Top);
        }

        return settings;
    }

    /// <summary>Removes a value that a property of the options holds from now on; null if it is not given.</summary>
    public SectionValue? Take(string flag) => Values.Remove(flag, out SectionValue? value) ? value : null;

    private static bool BelongsToOthers(IConfigurationSection entry, IReadOnlyCollection<string> memberKeys)
    {
        IEnumerable<string> sections = memberKeys.Select(static key => key.Split(':')[0]).Append(SectionKeys.Client);
        return string.IsNullOrEmpty(entry.Value) && sections.Contains(entry.Key, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Instances may share a file and register different members. A key such as <c>core</c> is then no misspelling of <c>Cors</c>.</summary>
    private static bool LooksLikeMember(IConfigurationSection entry)
    {
        if (!string.IsNullOrEmpty(entry.Value) || !entry.GetChildren().Any(static child => SectionKeys.Find(child.Key, SectionKeys.Top) is not null))
            return false;
        // Groups and maps have such keys below them too.
        return SectionKeys.FindMisspelt(entry.Key, SectionKeys.Top) is null or { Flag.Shape: not FlagShape.Map };
    }

    /// <summary>Finds the setting that <c>Initial:Cluster</c> means, or <c>Member:InitialCluster</c> in the shape of <see cref="TenetOptions"/>.</summary>
    private static SectionKey? FindNested(IConfigurationSection entry, IReadOnlyList<SectionKey> keys)
    {
        string start = entry.Key.Equals(nameof(TenetOptions.Member), StringComparison.OrdinalIgnoreCase) ? "" : entry.Key;
        return entry.GetChildren().Select(child => SectionKeys.Find(start + child.Key, keys)).FirstOrDefault(static key => key is { IsOffered: true });
    }

    /// <summary>An empty value means the default. But an empty list of URLs means none, and a member's identity never falls back unseen.</summary>
    private static bool CountsIfEmpty(Flag flag) => flag.Kind == FlagKind.Urls || flag.Name is "name" or "initial-cluster-token";

    private void ReadEntry(IConfigurationSection entry, string prefix, IReadOnlyList<SectionKey> keys)
    {
        if (!entry.Exists())
            return;
        string name = prefix + entry.Key;
        switch (SectionKeys.Find(entry.Key, keys))
        {
            case null when SectionKeys.FindMisspelt(entry.Key, keys) is { } meant:
                Problems.Add((null, $"{name} is not a setting of Tenet (did you mean {prefix}{meant.Name}?)"));
                break;
            case null when FindNested(entry, keys) is { } flat:
                Problems.Add((null, $"{name} is not a group of settings (did you mean {prefix}{flat.Name}?)"));
                break;
            case null:
                Warnings.Add($"{entry.Path} has no effect: it is not a setting of Tenet");
                break;
            // Without the settings of the file, the member could found a cluster of its own.
            case { Flag: { Name: "config-file" } file } when entry.Value is not "":
                Problems.Add((null, $"{name} cannot be used in a .NET host: {file.InsteadInHost}"));
                break;
            case { Flag.InsteadInHost: { } instead }:
                Warnings.Add($"{entry.Path} has no effect in a .NET host: {instead}");
                break;
            case { Flag: { } flag }:
                ReadValue(entry, name, flag);
                break;
            case var group:
                ReadGroup(entry, name, group);
                break;
        }
    }

    private void ReadGroup(IConfigurationSection entry, string name, SectionKey group)
    {
        Written[group.Name] = name;
        if (entry.Value is { Length: > 0 } || entry.GetSection("0").Exists())
            Problems.Add((null, $"{name}: give an object with keys such as {group.Below[0].Name}"));
        foreach (IConfigurationSection child in entry.GetChildren())
            ReadEntry(child, $"{name}:", group.Below);
    }

    private void ReadValue(IConfigurationSection entry, string name, Flag flag)
    {
        SectionValue value;
        try
        {
            value = SectionValue.Read(flag, entry);
        }
        catch (FormatException wrong)
        {
            Problems.Add((flag, $"{name}: {wrong.Message}"));
            return;
        }

        if (value.Items.Length == 0 && !CountsIfEmpty(flag))
            return;
        string meant = flag.AliasOf ?? flag.Name;
        if (Values.TryAdd(meant, value))
            Written[meant] = name;
        else if (!Values[meant].Agrees(value))
            Problems.Add((flag, $"{Written[meant]} and {name} are one setting with different values; use the same name in all sources"));
    }
}
