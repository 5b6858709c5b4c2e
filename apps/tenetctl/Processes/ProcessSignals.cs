using System.Runtime.InteropServices;
using Tenet.Foundation.Processes;

namespace Tenet.Ctl.Processes;

/// <summary>
/// Signal handling for commands that run until they are stopped, as in etcdctl: SIGQUIT ends the process with code 2, even if a script started it
/// with the signal ignored. Short commands do not use it, because it costs some milliseconds at start.
/// </summary>
internal static class ProcessSignals
{
    private const int Quit = 3;
    private const int QuitExitCode = 2;

    private static readonly Lazy<PosixSignalRegistration[]> Taken = new(RegisterAll);

    /// <summary>Registers the handlers for the lifetime of the process.</summary>
    public static void Register() => _ = Taken.Value;

    private static PosixSignalRegistration[] RegisterAll()
    {
        if (!OperatingSystem.IsLinux())
            return [];
        PosixProcess.StopIgnoring(Quit);
        return [PosixSignalRegistration.Create(PosixSignal.SIGQUIT, static _ => Environment.Exit(QuitExitCode))];
    }
}
