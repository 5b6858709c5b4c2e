namespace Tenet.Extensions.Configuration;

/// <summary>The settings that the keys below a prefix hold at one moment. An instance does not change.</summary>
internal sealed class Settings(string prefix, ValueReader reader)
{
    private readonly SortedDictionary<string, GoodValue> _good = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string?> _byName = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<FormatException> _malformed = [];
    private readonly List<FormatException> _remarks = [];

    public IReadOnlyDictionary<string, string?> ByName => _byName;

    /// <summary>The last value of each key that matched the format.</summary>
    public IEnumerable<(string Key, string Value)> GoodValues => _good.Select(static pair => (pair.Key, pair.Value.Text));

    /// <summary>One exception for each value that does not match the format.</summary>
    public IReadOnlyList<FormatException> Malformed => _malformed;

    private IEnumerable<FormatException> Problems => _malformed.Concat(_remarks);

    /// <summary>Returns the settings for these keys and values. A key with a malformed value keeps the settings that it has here.</summary>
    public Settings Next(IReadOnlyDictionary<string, string> values)
    {
        Settings next = new(prefix, reader);
        foreach ((string key, string value) in values)
        {
            if (next.Parse(key, value, _good.GetValueOrDefault(key)) is { } good)
                next._good[key] = good;
        }

        next.Merge();
        return next;
    }

    public bool IsSameAs(Settings other) => _byName.SequenceEqual(other._byName);

    public IEnumerable<FormatException> ProblemsSince(Settings earlier) =>
        Problems.ExceptBy(earlier.Problems.Select(static problem => problem.Message), static problem => problem.Message);

    private GoodValue? Parse(string key, string value, GoodValue? last)
    {
        if (last?.Text == value)
            return last;
        try
        {
            return new GoodValue(value, reader.Read(key[prefix.Length..], value));
        }
        catch (FormatException failure)
        {
            _malformed.Add(failure);
            return last;
        }
    }

    private void Merge()
    {
        Dictionary<string, string> keysByName = new(StringComparer.OrdinalIgnoreCase);
        foreach ((string key, GoodValue value) in _good)
        {
            string keyName = reader.NameOf(key[prefix.Length..]);
            if (keysByName.TryGetValue(keyName, out string? other))
                _remarks.Add(new FormatException($"the keys '{other}' and '{key}' both stand for '{keyName}', and the second wins. Delete one of them"));
            if (reader.RemarkOn(key[prefix.Length..], value.Text) is { } remark)
                _remarks.Add(remark);
            keysByName[keyName] = key;
            foreach ((string name, string? setting) in value.Settings)
                _byName[name] = setting;
        }
    }

    private sealed record GoodValue(string Text, IEnumerable<KeyValuePair<string, string?>> Settings);
}
