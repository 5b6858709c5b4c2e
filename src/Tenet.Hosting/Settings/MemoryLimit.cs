using System.Globalization;
using Tenet.Server;

namespace Tenet.Hosting.Settings;

/// <summary>The flag <c>--memory-limit</c>.</summary>
internal static class MemoryLimit
{
    /// <summary>Reads a size as Kubernetes writes it: M is 10⁶, Mi is 2²⁰. 0 means that there is no limit of its own.</summary>
    /// <exception cref="FlagsRefusedException">It is no size, or too small.</exception>
    public static long Parse(string text)
    {
        text = text.Trim();
        if (text is "" or "0")
            return 0;
        string number = new([.. text.TakeWhile(static one => char.IsAsciiDigit(one) || one == '.')]);
        double unit = UnitOf(text[number.Length..].TrimStart().ToUpperInvariant());
        if (unit == 0 || !double.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double count) || count * unit >= long.MaxValue)
            throw new FlagsRefusedException($"--memory-limit \"{text}\" is no size: give bytes, or a number with a unit, such as 512MiB or 2G");
        long bytes = (long)(count * unit);
        return bytes >= MemoryPlan.LimitMin ? bytes : throw new FlagsRefusedException($"--memory-limit \"{text}\" is too small: a member needs at least 64MiB");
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
