using System.Diagnostics;
using System.Globalization;
using Tenet.Foundation.Processes;

namespace Tenet.Foundation.Metrics;

/// <summary>The process_* families, read from the operating system when the page is written.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ProcessMetrics
{
    /// <summary>True in a chroot or a sandbox without <c>/proc</c>.</summary>
    private static bool LacksProc => OperatingSystem.IsLinux() && !File.Exists("/proc/self/stat");

    /// <summary>Registers the families with <paramref name="registry"/>. Those that need <c>/proc</c> are left out without it, as in etcd.</summary>
    public static void Register(MetricRegistry registry)
    {
        registry.Counter(
            "process_cpu_seconds_total",
            "CPU time used, in seconds.",
            static () => Environment.CpuUsage.TotalTime.TotalSeconds);
        registry.Gauge("process_max_fds", "Files that the process may have open.", OpenFilesMax);
        if (!LacksProc)
            RegisterFromProc(registry);
    }

    /// <summary>The number of open file descriptors of the process; zero without <c>/proc</c>.</summary>
    public static double OpenFiles()
    {
        if (OperatingSystem.IsLinux())
            return LacksProc ? 0 : Directory.GetFileSystemEntries("/proc/self/fd").Length;
        using var process = Process.GetCurrentProcess();
        return process.HandleCount;
    }

    /// <summary>The maximum number of open file descriptors (soft limit); zero on Windows.</summary>
    public static double OpenFilesMax() => OpenFileLimit.Current ?? 0;

    private static void RegisterFromProc(MetricRegistry registry)
    {
        registry.Counter("process_network_receive_bytes_total", "Bytes received over IP in the process's network namespace.", static () => NetworkBytes("InOctets"));
        registry.Counter("process_network_transmit_bytes_total", "Bytes sent over IP in the process's network namespace.", static () => NetworkBytes("OutOctets"));
        registry.Gauge("process_open_fds", "Files that the process has open.", OpenFiles);
        registry.Gauge("process_resident_memory_bytes", "Memory in use, in bytes.", static () => Environment.WorkingSet);
        double started = StartSeconds();
        registry.Gauge("process_start_time_seconds", "When the process began, in Unix seconds.", () => started);
        registry.Gauge("process_virtual_memory_bytes", "Virtual memory size in bytes.", VirtualBytes);
        registry.Gauge("process_virtual_memory_max_bytes", "How much virtual memory the process may have, in bytes.", static () => Limit("Max address space"));
    }

    /// <summary>
    /// Gets a soft limit. Unlimited is the largest number, as in Prometheus' Go client. Zero on systems other than Linux.
    /// </summary>
    private static double Limit(string name)
    {
        if (!OperatingSystem.IsLinux())
            return 0;
        foreach (string line in File.ReadLines("/proc/self/limits"))
        {
            if (!line.StartsWith(name, StringComparison.Ordinal))
                continue;
            string soft = line[name.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0];
            return soft == "unlimited" ? ulong.MaxValue : double.Parse(soft, CultureInfo.InvariantCulture);
        }

        return 0;
    }

    /// <summary>Reads a number from the kernel's IP statistics, where the first line names the columns of the second.</summary>
    private static double NetworkBytes(string column)
    {
        if (!OperatingSystem.IsLinux())
            return 0;
        string[] lines = [.. File.ReadLines("/proc/self/net/netstat").Where(static line => line.StartsWith("IpExt:", StringComparison.Ordinal))];
        if (lines.Length < 2)
            return 0;
        int at = Array.IndexOf(lines[0].Split(' '), column);
        return at < 0 ? 0 : double.Parse(lines[1].Split(' ')[at], CultureInfo.InvariantCulture);
    }

    private static double StartSeconds()
    {
        using var process = Process.GetCurrentProcess();
        return new DateTimeOffset(process.StartTime.ToUniversalTime()).ToUnixTimeMilliseconds() / 1000.0;
    }

    private static double VirtualBytes()
    {
        using var process = Process.GetCurrentProcess();
        return process.VirtualMemorySize64;
    }
}
