namespace Tenet.Interop.Tests.Shipped.Runtime;

/// <summary>The machine that runs the tests: its commands, and what the scripts in eng have installed.</summary>
internal static class Host
{
    private static readonly string Cache = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache");

    /// <summary>glibc 2.28, from eng/get-sysroot.sh.</summary>
    public static string OldGlibc { get; } = Path.Combine(Cache, "tenet-sysroot", $"linux-{Processor}", "lib64");

    private static string Processor => System.Runtime.InteropServices.RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant();

    public static string Cached(string name) => Path.Combine(Cache, "tenet-images", name);

    /// <summary>Runs a command that must succeed, and gets its output.</summary>
    public static async Task<string> RunAsync(params string[] command) => Succeeded(await Tool.RunAsync(command[0], command[1..]), command);

    /// <summary>Runs a command that must succeed and may take minutes, and gets all that it printed.</summary>
    public static async Task<string> RunLongAsync(params string[] command)
    {
        await using RunningProgram program = RunningProgram.Start(ServerBinary.Native(command[0], command[0]), command[1..]);
        await Task.WhenAny(program.Exit, Task.Delay(TimeSpan.FromMinutes(10)));
        return Succeeded(new ToolResult(await program.EndsAsync(), program.Log, ""), command);
    }

    /// <summary>The member of an earlier release. It is built from the history the first time.</summary>
    public static async Task<ServerBinary> ReleasedMemberAsync(string commit)
    {
        string said = await RunLongAsync("env", "MSBUILDDISABLENODEREUSE=1", ShippedFiles.PathOf("eng/get-released.sh"), commit);
        return ServerBinary.Dotnet($"Tenet {commit}", Path.Combine(said.Split('\n')[^1], "tenet/tenet.dll"));
    }

    public static string Succeeded(ToolResult result, IEnumerable<string> command)
    {
        Assert.True(result.ExitCode == 0, $"{string.Join(' ', command)} ended with {result.ExitCode}:\n{result.Output}{result.Errors}");
        return result.Output.Trim();
    }

    /// <summary>Copies the three native programs into a directory, as a release has them.</summary>
    public static void CopyPrograms(string directory)
    {
        Directory.CreateDirectory(directory);
        foreach (string name in (string[])["tenet", "tenetctl", "tenetutl"])
            File.Copy(Binaries.Built(name).Path, Path.Combine(directory, name));
    }
}
