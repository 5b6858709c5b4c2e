using System.Globalization;
using System.Runtime.InteropServices;

namespace Tenet.Bench.Pages;

/// <summary>The machine that a benchmark runs on.</summary>
internal static class Hardware
{
    public static string Describe(string dataDirectory)
    {
        string model = Processor("model name") ?? RuntimeInformation.OSArchitecture.ToString();
        bool isVirtual = Processor("flags")?.Contains("hypervisor", StringComparison.Ordinal) == true;
        long gibibytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >> 30;
        string fileSystem = new DriveInfo(Directory.CreateDirectory(dataDirectory).FullName).DriveFormat;
        return string.Create(
            CultureInfo.InvariantCulture, $"{Environment.ProcessorCount} {(isVirtual ? "virtual " : "")}cores ({model}), {gibibytes} GiB of memory, {fileSystem}");
    }

    private static string? Processor(string field) =>
        File.ReadLines("/proc/cpuinfo").FirstOrDefault(line => line.StartsWith(field, StringComparison.Ordinal))?.Split(':', 2)[1].Trim();
}
