using System.Globalization;

namespace Tenet.TestSupport;

/// <summary>What Linux reports about the files that this process has mapped.</summary>
internal static class MappedFiles
{
    /// <summary>Sums a field of <c>/proc/self/smaps</c> over the files below a directory.</summary>
    public static long KiB(string field, string directory)
    {
        long sum = 0;
        bool isBelow = false;
        foreach (string line in File.ReadLines("/proc/self/smaps"))
        {
            string[] words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (!words[0].EndsWith(':'))
                isBelow = line.Contains(directory, StringComparison.Ordinal);
            else if (isBelow && words[0] == field + ":")
                sum += long.Parse(words[1], CultureInfo.InvariantCulture);
        }

        return sum;
    }
}
