using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Shipped.Runtime;

/// <summary>The output of packaging/release.sh, outside the checkout. The tests install from nothing else.</summary>
internal sealed record Release(string Directory)
{
    public static string Platform { get; } = Path.GetFileName(Path.GetDirectoryName(Host.OldGlibc))!;

    public string Version => Path.GetFileNameWithoutExtension(Assert.Single(System.IO.Directory.GetFiles(Directory, "tenet-*.tgz")))["tenet-".Length..];

    /// <summary>The unpacked archive for this machine.</summary>
    public string Files => Path.Combine(Directory, Platform);

    /// <summary>Copies the release that TENET_RELEASE names, or makes one of the native programs.</summary>
    public static async Task<Release> MakeAsync(string directory)
    {
        if (Environment.GetEnvironmentVariable("TENET_RELEASE") is { Length: > 0 } given)
        {
            await Scratch.CopyAsync(given, directory);
            return new(directory);
        }

        string programs = Environment.GetEnvironmentVariable("TENET_PROGRAMS")!;
        await Host.RunLongAsync("env", "MSBUILDDISABLENODEREUSE=1", ShippedFiles.PathOf("packaging/release.sh"), "-o", directory, "--programs", programs, "--no-nuget", Platform);
        return new(directory);
    }
}
