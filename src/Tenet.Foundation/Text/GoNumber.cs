using System.Globalization;
using System.Numerics;

namespace Tenet.Foundation.Text;

/// <summary>Parses numbers and booleans by the rules of Go's flag package.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GoNumber
{
    /// <summary>The error for a text that is not a number or boolean.</summary>
    public const string ParseError = "parse error";

    /// <summary>The error for a number that is too small or too large.</summary>
    public const string RangeError = "value out of range";

    /// <summary>Parses a boolean; null if the text is not one.</summary>
    public static bool? Bool(string text) => text switch
    {
        "1" or "t" or "T" or "true" or "TRUE" or "True" => true,
        "0" or "f" or "F" or "false" or "FALSE" or "False" => false,
        _ => null,
    };

    /// <summary>
    /// Parses a whole number, in another base if it has a prefix (0x, 0o, 0b, 0). Returns null and an error if it is malformed. Single
    /// underscores are allowed between digits and after the prefix.
    /// </summary>
    public static BigInteger? Whole(string text, BigInteger least, BigInteger most, out string? error)
    {
        error = ParseError;
        string digits = text;
        bool negative = digits.StartsWith('-');
        if (negative || digits.StartsWith('+'))
        {
            if (least >= 0)
                return null;
            digits = digits[1..];
        }

        int radix = 10;
        bool mayUnderscoreFollow = false;
        if (digits.Length > 1 && digits[0] == '0')
        {
            (radix, int prefix) = char.ToLowerInvariant(digits[1]) switch { 'x' => (16, 2), 'b' => (2, 2), 'o' => (8, 2), _ => (8, 1) };
            digits = digits[prefix..];
            mayUnderscoreFollow = true;
        }

        if (digits.Length == 0 || digits[^1] == '_')
            return null;
        BigInteger value = 0;
        foreach (char c in digits)
        {
            if (c == '_' && mayUnderscoreFollow)
            {
                mayUnderscoreFollow = false;
                continue;
            }

            int digit = char.IsAsciiHexDigit(c) ? int.Parse([c], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture) : radix;
            if (digit >= radix)
                return null;
            value = value * radix + digit;
            mayUnderscoreFollow = true;
        }

        if (negative)
            value = -value;
        error = value < least || value > most ? RangeError : null;
        return error is null ? value : null;
    }
}
