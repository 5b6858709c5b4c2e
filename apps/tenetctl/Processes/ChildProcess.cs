using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Tenet.CommandLine;
using Tenet.Foundation.Processes;

namespace Tenet.Ctl.Processes;

/// <summary>Runs a user's command. It uses the output of this tool. Its end is told in Go's words.</summary>
internal static class ChildProcess
{
    /// <summary>Go has -1 for a command that a signal has ended.</summary>
    private const int SignalledCode = 255;

    /// <summary>.NET adds the signal's number to this, as shells do.</summary>
    private const int SignalBase = 128;

    /// <param name="console">It is flushed first.</param>
    /// <param name="command">The program and its arguments.</param>
    /// <param name="variables">They are added to the environment. A null value removes one.</param>
    /// <param name="lost">
    /// For a command that runs under a lock: it ends the process and its descendants. Such a command also gets this process's input and SIGTERM, and ends with it.
    /// </param>
    public static async Task<ChildResult> RunAsync(CommandConsole console, IReadOnlyList<string> command, IEnumerable<(string Name, string? Value)> variables, CancellationToken? lost = null)
    {
        console.Out.Flush();
        console.Error.Flush();
        ProcessStartInfo start = new(command[0], command.Skip(1)) { RedirectStandardInput = lost is null };
        foreach ((string name, string? value) in variables)
        {
            if (value is null)
                start.Environment.Remove(name);
            else
                start.Environment[name] = value;
        }

        try
        {
            using Termination? termination = lost is null ? null : new();
            using Process process = Programs.Start(start, isTyped: true, mayOutlive: lost is null);
            if (lost is { } loss)
                await ProcessTree.WaitAsync(process, termination!.Token, loss);
            else
                process.StandardInput.Close();
            return await process.WaitForExitStatusAsync(CancellationToken.None) switch
            {
                { Signal: not null } status => new(SignalledCode, $"signal: {Lowered(PosixProcess.SignalText(status.ExitCode - SignalBase))}"),
                { ExitCode: 0 } => new(ExitCode.Success, null),
                var status => new(status.ExitCode, $"exit status {status.ExitCode}"),
            };
        }
        catch (Win32Exception exception)
        {
            return new(ExitCode.Error, Problem(command[0], exception.NativeErrorCode));
        }
    }

    private static string Problem(string command, int systemError)
    {
        if (Programs.Find(command, isTyped: true) is not { } path)
            return $"exec: {GoQuote.Text(command)}: executable file not found in $PATH";
        // The runtime does not even try to start a directory.
        return $"fork/exec {path}: {(Directory.Exists(path) ? "permission denied" : Lowered(Marshal.GetPInvokeErrorMessage(systemError)))}";
    }

    private static string Lowered(string words) => $"{char.ToLowerInvariant(words[0])}{words[1..]}";

    /// <summary>While this exists, SIGTERM and SIGHUP cancel a token. SIGINT does not, because a terminal sends it to the command too.</summary>
    private sealed class Termination : IDisposable
    {
        private readonly CancellationTokenSource _source = new();
        private readonly PosixSignalRegistration[] _registrations;

        public Termination() => _registrations = [PosixSignalRegistration.Create(PosixSignal.SIGTERM, Taken), PosixSignalRegistration.Create(PosixSignal.SIGHUP, Taken)];

        public CancellationToken Token => _source.Token;

        public void Dispose()
        {
            Array.ForEach(_registrations, static registration => registration.Dispose());
            _source.Dispose();
        }

        private void Taken(PosixSignalContext context)
        {
            context.Cancel = true;
            try
            {
                _ = _source.CancelAsync();
            }
            catch (ObjectDisposedException)
            {
                // The command has ended at this very moment.
            }
        }
    }
}
