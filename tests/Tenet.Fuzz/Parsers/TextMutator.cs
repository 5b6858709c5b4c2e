using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Tenet.Foundation.Randomness;
using Tenet.TestSupport.Mutation;

namespace Tenet.Fuzz.Parsers;

/// <summary>Damages a text by numbers, words and quoted values, so that most of its syntax survives and the parser gets far.</summary>
internal static partial class TextMutator
{
    private static readonly string[] Values = ["", "null", "true", "[]", "{}", "[null]", "\"\"", "-1", "1e999", "NaN", "0.5", "99999999999999999999", "9999", "\"\\ud83d\""];

    private static readonly string[] Signs =
    [
        .. " \t\r\n\0\"'`\\/#$%&*+,-.:;=?@_!|<>[]{}()0aZ\u00fc\u0663\u2028\ufeff".Select(static sign => sign.ToString()),
        "\n  ", ": ", "- ", "&a ", "*a ", "<<: ", "!!", "\n---\n", "${", "0x", "%ff", "\\x", "\\777", "\\ud83d", "\\UFFFFFFFF", "\U0001F400",
    ];

    public static byte[] Damage(SeededRandom random, byte[] bytes)
    {
        if (random.Chance(0.15))
            return ByteMutator.Damage(random, bytes);
        string text = Encoding.UTF8.GetString(bytes);
        for (int times = 1 + random.Next(3); times > 0; times--)
            text = Once(random, text);
        return Encoding.UTF8.GetBytes(text);
    }

    private static string Once(SeededRandom random, string text) => random.Next(6) switch
    {
        0 => Replace(text, Any(random, Number(), text), ByteMutator.Number(random).ToString(CultureInfo.InvariantCulture)),
        1 => Replace(text, Any(random, Value(), text), Values[random.Next(Values.Length)]),
        2 => Replace(text, Any(random, Word(), text), Any(random, Word(), text).Value),
        3 => Replace(text, Any(random, Word(), text), ""),
        _ => text.Insert(random.Next(text.Length + 1), string.Concat(Enumerable.Repeat(Signs[random.Next(Signs.Length)], random.Chance(0.02) ? random.Next(500) : 1))),
    };

    private static Match Any(SeededRandom random, Regex kind, string text) => kind.Matches(text) is { Count: > 0 } all ? all[random.Next(all.Count)] : Match.Empty;

    private static string Replace(string text, Match part, string other) => text.Remove(part.Index, part.Length).Insert(part.Index, other);

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Number();

    [GeneratedRegex(@"""[^""]*""|\w+")]
    private static partial Regex Value();

    [GeneratedRegex(@"\w+|\W")]
    private static partial Regex Word();
}
