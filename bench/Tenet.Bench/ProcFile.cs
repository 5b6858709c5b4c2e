using System.Globalization;

namespace Tenet.Bench;

/// <summary>The files of /proc that have a name and a number in each line.</summary>
internal static class ProcFile
{
    public static long Field(string file, string name)
    {
        string line = File.ReadLines(file).First(line => line.StartsWith(name, StringComparison.Ordinal));
        return long.Parse(line[name.Length..].Trim().Split(' ')[0], CultureInfo.InvariantCulture);
    }
}
