using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;
using Tenet.Foundation.Text;

namespace Tenet.App.CommandLine;

/// <summary>A value in a configuration file with its line number.</summary>
internal abstract record YamlNode(long Line)
{
    /// <summary>True if there is no value: a key without one, or <c>null</c>.</summary>
    public bool IsNull => this is YamlScalar { IsPlain: true, Value: "" or "~" or "null" or "Null" or "NULL" };
}

/// <summary>A list.</summary>
internal sealed record YamlList(long Line, IReadOnlyList<YamlNode> Items) : YamlNode(Line);

/// <summary>A map. If a key occurs several times, the last one counts.</summary>
internal sealed record YamlMap(long Line, IReadOnlyCollection<YamlEntry> Entries) : YamlNode(Line);

/// <summary>A key of a map with its value.</summary>
internal sealed record YamlEntry(YamlScalar Key, YamlNode Value);

/// <summary>A text. Without quotes, it can also be a number or boolean by the rules of YAML 1.1, as in etcd's reader.</summary>
internal sealed partial record YamlScalar(long Line, string Value, bool IsPlain) : YamlNode(Line)
{
    /// <summary><c>true</c> or <c>false</c>, or null if it is neither.</summary>
    public string? Switch => !IsPlain ? null : Value switch
    {
        "true" or "True" or "TRUE" or "yes" or "Yes" or "YES" or "on" or "On" or "ON" or "y" or "Y" => "true",
        "false" or "False" or "FALSE" or "no" or "No" or "NO" or "off" or "Off" or "OFF" or "n" or "N" => "false",
        _ => null,
    };

    /// <summary>A whole number in decimal digits, or null. Templates print large numbers as <c>8.589934592e+09</c>.</summary>
    public string? Number
    {
        get
        {
            if (!IsPlain || Value.StartsWith('_'))
                return null;
            string text = Value.Replace("_", "", StringComparison.Ordinal);
            if (GoNumber.Whole(text, long.MinValue, ulong.MaxValue, out _) is { } number)
                return number.ToString(CultureInfo.InvariantCulture);
            if (!Float().IsMatch(text) || !double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double value) || !double.IsFinite(value))
                return null;
            // The shortest digits that round-trip, because etcd converts the value through JSON.
            string digits = value.ToString("R", CultureInfo.InvariantCulture);
            return BigInteger.TryParse(digits, NumberStyles.Float, CultureInfo.InvariantCulture, out BigInteger whole) ? whole.ToString(CultureInfo.InvariantCulture) : null;
        }
    }

    [GeneratedRegex(@"^[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?$", RegexOptions.CultureInvariant)]
    private static partial Regex Float();
}
