using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Tenet.Bench.Capacity;

/// <summary>Takes the files of one data directory out of the page cache. Other files stay there.</summary>
internal static partial class PageCache
{
    private const int PidfdOpen = 434;
    private const int ProcessMadvise = 440;
    private const int PageOut = 21;

    /// <summary>One call covers less than 2 GiB.</summary>
    private const long Step = 1 << 30;

    /// <summary>Drops the pages that no process has mapped. It uses other programs, because .NET does not open a file that a member has locked.</summary>
    public static void Drop(string directory) => new Executable("find").Output(
        directory, "-ignore_readdir_race", "-type", "f", "-exec", "sync", "{}", ";", "-exec", "dd", "if={}", "iflag=nocache", "count=0", "status=none", ";");

    /// <summary>Also drops the pages that a running member has mapped. Returns false if the system refuses: it takes root.</summary>
    public static bool TryDrop(string directory, BenchServer member)
    {
        using SafeFileHandle process = new(Open(PidfdOpen, member.Process.Id, 0), ownsHandle: true);
        foreach (string line in File.ReadAllLines($"/proc/{member.Process.Id}/maps").Where(static line => line.Contains("/member/", StringComparison.Ordinal)))
        {
            long[] bounds = [.. line.Split(' ')[0].Split('-').Select(static address => long.Parse(address, NumberStyles.HexNumber, CultureInfo.InvariantCulture))];
            for (long at = bounds[0]; at < bounds[1]; at += Step)
            {
                if (Advise(ProcessMadvise, process, [at, Math.Min(Step, bounds[1] - at)], 1, PageOut, 0) < 0)
                    return false;
            }
        }

        Drop(directory);
        return true;
    }

    /// <summary>Reads the database in one pass, so that unmeasured work does not fetch it page by page.</summary>
    public static void Fill(string database) => new Executable("dd").Output($"if={database}", "of=/dev/null", "bs=4M", "status=none");

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint Open(nint call, nint process, nint flags);

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint Advise(nint call, SafeFileHandle process, ReadOnlySpan<long> ranges, nint count, nint advice, nint flags);
}
