using System.Globalization;
using System.Runtime.InteropServices;

namespace Tenet.Interop.Tests.Shipped;

/// <summary>The native programs are as large as the benchmarks say.</summary>
public sealed class ProgramSizeTests
{
    private const string Page = "docs/reference/benchmarks.md";
    private const double Tolerance = 0.04;

    private static string? Programs => Environment.GetEnvironmentVariable("TENET_PROGRAMS");

    [NativeTheory]
    [InlineData("tenet")]
    [InlineData("tenetctl")]
    [InlineData("tenetutl")]
    public void The_page_has_the_size_of_the_program(string program)
    {
        string row = Assert.Single(File.ReadLines(Path.Combine(SourceTree.Root, Page)), line => line.Contains($"(`{program}`) |", StringComparison.Ordinal));
        double stated = double.Parse(row.Split('|')[3].Replace("MiB", "", StringComparison.Ordinal), CultureInfo.InvariantCulture);

        using FileStream file = File.OpenRead(Path.Combine(Programs!, program, program));
        double actual = file.Length / (double)(1 << 20);

        Assert.True(Math.Abs(actual - stated) <= Tolerance * stated, $"{program} has {actual:0.0} MiB, and {Page} says {stated}; run ./dev bench footprint");
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class NativeTheoryAttribute : TheoryAttribute
    {
        public NativeTheoryAttribute()
        {
            if (string.IsNullOrEmpty(Programs))
                Skip = "needs the native programs: run ./dev publish, and set TENET_PROGRAMS to artifacts/publish";
            else if (RuntimeInformation.OSArchitecture != Architecture.X64)
                Skip = "the page has the sizes for x86-64";
        }
    }
}
