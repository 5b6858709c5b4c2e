using System.Globalization;

namespace Tenet.Foundation.Text;

/// <summary>Reads sizes as Kubernetes writes them: M is 10⁶, Mi is 2²⁰.</summary>
internal static class ByteSizes
{
    /// <returns>The bytes; null if the text is no size. Only zero gives 0.</returns>
    public static long? Parse(string text)
    {
        string number = new([.. text.TakeWhile(static one => char.IsAsciiDigit(one) || one == '.')]);
        double unit = UnitOf(text[number.Length..].TrimStart().ToUpperInvariant());
        if (unit == 0 || !double.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double count))
            return null;
        double bytes = count * unit;
        return bytes is 0 or (>= 1 and < long.MaxValue) ? (long)bytes : null;
    }

    private static double UnitOf(string unit) => unit switch
    {
        "" or "B" => 1,
        "K" or "KB" => 1e3,
        "M" or "MB" => 1e6,
        "G" or "GB" => 1e9,
        "T" or "TB" => 1e12,
        "KI" or "KIB" => 1L << 10,
        "MI" or "MIB" => 1L << 20,
        "GI" or "GIB" => 1L << 30,
        "TI" or "TIB" => 1L << 40,
        _ => 0,
    };
}
