using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Tenet.CommandLine;

namespace Tenet.Utl.Commands;

/// <summary>Runs <c>tenet</c> as a read-only member on a directory that was restored for it, and deletes the directory afterwards.</summary>
internal static class BackupServing
{
    private const string Program = "tenet";

    /// <summary>Creates the directory and serves it until the user ends the command.</summary>
    /// <param name="invocation">The command.</param>
    /// <param name="url">The client URL.</param>
    /// <param name="restore">Creates the data directory at a path.</param>
    public static async Task<int> RunAsync(Invocation invocation, string url, Func<string, Task<string>> restore)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? address) || !address.IsLoopback)
            throw new CommandException(ExitCode.BadArguments, $"--listen-client-urls is {url}: a backup is served on loopback only, such as http://127.0.0.1:22379");
        string directory = Directory.CreateTempSubdirectory("tenet-backup-").FullName;
        try
        {
            string data = Path.Combine(directory, "data");
            string restored = await restore(data);
            string[] arguments =
            [
                "--data-dir", data, "--read-only", "--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", $"unix://{directory}/peers:0",
                "--log-level", "error",
            ];
            ProcessStartInfo start = new(Find(), arguments);

            // These configure the real member. With them the program might start that one instead.
            foreach (string name in start.Environment.Keys.Where(static name => name.StartsWith("ETCD_", StringComparison.Ordinal)).ToArray())
                start.Environment.Remove(name);
            using Process member = Process.Start(start)!;
            bool isEnded = false;
            void End(PosixSignalContext signal)
            {
                signal.Cancel = isEnded = true;

                // The directory is deleted anyway.
                member.Kill();
            }

            using PosixSignalRegistration interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, End);
            using PosixSignalRegistration terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, End);
            invocation.Console.Out.Line($"{restored} is served at {url}, read-only; end with Ctrl+C");
            invocation.Console.Out.Flush();
            await member.WaitForExitAsync();
            return isEnded ? ExitCode.Success : ExitCode.Error;
        }
        catch (Win32Exception failure)
        {
            throw new CommandException(ExitCode.Error, $"cannot start {Program}: {failure.Message}. It has to be beside this program or in $PATH", failure);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    /// <summary>Returns a full path. Given only the name, .NET would start whatever has that name in the current directory.</summary>
    private static string Find()
    {
        string name = OperatingSystem.IsWindows() ? $"{Program}.exe" : Program;
        string[] places = [AppContext.BaseDirectory, .. (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)];
        return places.Select(place => Path.Combine(place, name)).FirstOrDefault(File.Exists) ?? Path.Combine(AppContext.BaseDirectory, name);
    }
}
