using System.Runtime.InteropServices;
using Tenet.App.Logging;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Processes;

namespace Tenet.App;

/// <summary>
/// Handles the same signals as etcd. SIGTERM and SIGINT stop the member in an orderly way, even if the program was started with them
/// ignored; a second one ends the process. SIGQUIT ends the process immediately with code 2.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    private const int Interrupt = 2;
    private const int Quit = 3;
    private const int Terminate = 15;

    private readonly TaskCompletionSource<PosixSignal> _received = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<PosixSignalRegistration> _registrations = [];

    public StopSignals()
    {
        _registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnStop));
        _registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGINT, OnStop));
        _registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGQUIT, static _ => FatalExit.End("SIGQUIT: quit\n"u8, exitCode: 2)));
    }

    /// <summary>
    /// Enables SIGINT and SIGQUIT even if a script started the program in the background, which ignores both. Must be called before
    /// anything uses the console, because the runtime then checks once whether they are ignored and never changes that.
    /// </summary>
    public static void StopIgnoring()
    {
        PosixProcess.StopIgnoring(Interrupt);
        PosixProcess.StopIgnoring(Quit);
    }

    /// <summary>Completes with the signal that asks for a stop.</summary>
    public Task<PosixSignal> Received => _received.Task;

    /// <summary>Asks for a stop as SIGTERM does.</summary>
    public void Stop() => _received.TrySetResult(PosixSignal.SIGTERM);

    /// <summary>
    /// Gets the exit code that a shell reports for a process ended by the signal. Process 1 of a container ends with 0, as in etcd.
    /// </summary>
    public static int ExitCode(PosixSignal signal) => Environment.ProcessId == 1 ? 0 : 128 + (signal == PosixSignal.SIGTERM ? Terminate : Interrupt);

    /// <summary>
    /// Ends the process with this exit code, or with the signal itself if the code stands for one: supervisors regard that as an orderly
    /// end, but exit code 143 as a failure.
    /// </summary>
    public static int End(int exitCode)
    {
        // The runtime removes the socket only when the program returns.
        DiagnosticSocket.Remove();
        if (exitCode is 128 + Terminate or 128 + Interrupt)
            PosixProcess.EndBy(exitCode - 128);
        return exitCode;
    }

    /// <summary>Writes etcd's log line. It and the lines of the stop get out even if the log's reader is far behind.</summary>
    public static void Log(PosixSignal signal, ProcessLog log)
    {
        log.DropBacklog();
        log.Info("received signal; shutting down", new LogField("signal", signal == PosixSignal.SIGTERM ? "terminated" : "interrupt"));
    }

    public void Dispose() => _registrations.ForEach(static registration => registration.Dispose());

    private void OnStop(PosixSignalContext context) => context.Cancel = _received.TrySetResult(context.Signal);
}
