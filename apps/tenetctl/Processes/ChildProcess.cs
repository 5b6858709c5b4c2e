using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Tenet.CommandLine;
using Tenet.Foundation.Processes;

namespace Tenet.Ctl.Processes;

/// <summary>Runs a child process for the user. It uses the output of this tool and has no input.</summary>
internal static class ChildProcess
{
    /// <param name="console">It is flushed first.</param>
    /// <param name="command">The program and its arguments.</param>
    /// <param name="variables">They are added to the environment.</param>
    /// <param name="stop">Ends the process and its descendants.</param>
    public static async Task<ChildResult> RunAsync(CommandConsole console, IReadOnlyList<string> command, IReadOnlyList<(string Name, string Value)> variables, CancellationToken stop = default)
    {
        console.Out.Flush();
        console.Error.Flush();
        ProcessStartInfo start = new(command[0], command.Skip(1)) { UseShellExecute = false, RedirectStandardInput = true };
        foreach ((string name, string value) in variables)
            start.Environment[name] = value;
        try
        {
            using Process process = OpenFileLimit.WithInherited(() => Process.Start(start)!);
            process.StandardInput.Close();
            await process.WaitForExitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            bool isStopped = !process.HasExited;
            if (isStopped)
                await ProcessTree.StopAsync(process);
            await process.WaitForExitAsync(CancellationToken.None);
            return new(process.ExitCode, process.ExitCode == 0 ? null : $"exit status {process.ExitCode}") { WasStopped = isStopped };
        }
        catch (Win32Exception exception)
        {
            return new(ExitCode.Error, Problem(command[0], exception.NativeErrorCode));
        }
    }

    /// <summary>Gets Go's error text for a command that could not be started.</summary>
    private static string Problem(string command, int systemError)
    {
        if (Find(command) is not { } path)
            return $"exec: {GoQuote.Text(command)}: executable file not found in $PATH";
        // Go uses the system's texts with a lower-case start. The runtime does not even try to start a directory.
        string words = systemError == 0 ? "permission denied" : Marshal.GetPInvokeErrorMessage(systemError);
        return $"fork/exec {path}: {char.ToLowerInvariant(words[0])}{words[1..]}";
    }

    /// <summary>Finds the file of a command; null if it is not found.</summary>
    private static string? Find(string command) => command.Contains('/', StringComparison.Ordinal)
        ? command
        : (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator).Select(directory => Path.Combine(directory, command)).FirstOrDefault(File.Exists);
}
