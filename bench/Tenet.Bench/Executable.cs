using System.Diagnostics;
using System.Globalization;

namespace Tenet.Bench;

/// <summary>A program that is measured: a native one, or one that the .NET runtime runs.</summary>
internal sealed class Executable(string path)
{
    private const double ClockTicksPerSecond = 100; // USER_HZ, which is fixed

    /// <summary>File types that do not count towards the size. The .NET runtime does not count either.</summary>
    private static readonly string[] NotNeeded = [".pdb", ".dbg", ".xml"];

    public string Path => path;

    /// <summary>Variables that it gets besides those of this process.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    public bool Exists => File.Exists(path);

    public bool IsManaged => File.Exists(System.IO.Path.ChangeExtension(path, ".dll"));

    /// <summary>The size on disk: the file of a native program, or the whole directory of a managed one.</summary>
    public double Mebibytes
    {
        get
        {
            FileInfo file = new(path);
            long bytes = IsManaged
                ? file.Directory!.EnumerateFiles("*", SearchOption.AllDirectories).Where(part => !NotNeeded.Contains(part.Extension)).Sum(part => part.Length)
                : file.Length;
            return bytes / (double)(1 << 20);
        }
    }

    public ServerBinary Binary => (path.EndsWith(".dll", StringComparison.Ordinal) ? ServerBinary.Dotnet(path, path) : ServerBinary.Native(path, path)) with { Variables = Variables };

    /// <summary>Runs it to its end, and returns what it printed.</summary>
    public string Output(params string[] arguments)
    {
        using Process process = Tool.StartAttached(Binary, arguments, readsOutput: true);
        string output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0 ? output : throw new InvalidOperationException($"{path} {arguments[0]} ended with {process.ExitCode}");
    }

    /// <summary>The value in one line of a server's <c>--version</c>.</summary>
    public string VersionField(string name) => Output("--version").Split('\n').Select(static line => line.Split(": ", 2)).First(parts => parts[0] == name)[1];

    /// <summary>Runs it several times; tells the processor time and the largest memory of a run.</summary>
    public (TimeSpan ProcessorTime, double Mebibytes) Run(int times, IReadOnlyList<string> arguments)
    {
        TimeSpan before = ProcessorTimeOfChildren();
        double largest = 0;
        for (int i = 0; i < times; i++)
        {
            using Process process = Tool.StartAttached(Binary, arguments, readsOutput: true);
            Task reading = process.StandardOutput.BaseStream.CopyToAsync(Stream.Null);
            // Polled while the process runs: its peak memory cannot be read after it has exited.
            while (PeakKibibytes(process.Id) is { } kibibytes)
                largest = Math.Max(largest, kibibytes / 1024);
            process.WaitForExit();
            reading.GetAwaiter().GetResult();
            if (process.ExitCode != 0)
                throw new InvalidOperationException($"{path} ended with {process.ExitCode}");
        }

        return ((ProcessorTimeOfChildren() - before) / times, largest);
    }

    private static double? PeakKibibytes(int process)
    {
        Thread.Sleep(1);
        try
        {
            string? line = File.ReadLines($"/proc/{process}/status").FirstOrDefault(static line => line.StartsWith("VmHWM:", StringComparison.Ordinal));
            return line is null ? null : double.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>The processor time of child processes that have exited and were waited for.</summary>
    private static TimeSpan ProcessorTimeOfChildren()
    {
        // The second field, the name, may hold spaces and ends with the last parenthesis.
        string[] fields = File.ReadAllText("/proc/self/stat").Split(')')[^1].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return TimeSpan.FromSeconds((long.Parse(fields[13], CultureInfo.InvariantCulture) + long.Parse(fields[14], CultureInfo.InvariantCulture)) / ClockTicksPerSecond);
    }
}
