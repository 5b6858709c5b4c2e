using System.Runtime.InteropServices;

namespace Tenet.Foundation.Processes;

/// <summary>Gives Tenet's programs the signals of a Go program on Linux, whatever their parent has left them (docs/reference/process.md).</summary>
internal static partial class ProgramSignals
{
    /// <summary>What Go ends with when a signal cannot end it.</summary>
    private const int ExitCodeOfProcess1 = 2;

    private const int HangUp = 1;
    private const int Interrupt = 2;
    private const int Quit = 3;
    private const int Terminate = 15;
    private const int Unblock = 1;
    private const int FirstRealTime = 35;
    private const int LastRealTime = 64;

    /// <summary>A registration ends when it is collected.</summary>
    private static readonly List<PosixSignalRegistration> s_registrations = [];

    /// <summary>SIGUSR1, SIGUSR2, SIGPIPE, SIGALRM, SIGXCPU, SIGXFSZ, SIGVTALRM, SIGPROF, SIGIO and SIGPWR.</summary>
    private static ReadOnlySpan<byte> Harmless => [10, 12, 13, 14, 24, 25, 26, 27, 29, 30];

    /// <summary>Call it on the main thread, before anything uses the console or a signal: the runtime then notes once which signals are ignored.</summary>
    public static void Prepare()
    {
        if (!OperatingSystem.IsLinux())
            return;
        PosixProcess.StopIgnoring(Terminate);
        Survive();
        if (Environment.ProcessId == 1)
            EndAsProcess1();

        // One thread that takes a signal is enough, and the main thread lives as long as the process.
        Span<ulong> stops = stackalloc ulong[16];
        stops.Clear();
        stops[0] = 1 << (HangUp - 1) | 1 << (Interrupt - 1) | 1 << (Quit - 1) | 1 << (Terminate - 1);
        _ = sigprocmask(Unblock, stops, 0);
    }

    /// <summary>
    /// The handler is a function of the C library without any effect. It needs no thread, unlike those of the runtime. Ignoring would not do:
    /// a child process inherits that, and with SIGPIPE ignored, as the runtime has it, a script's loop goes on writing to a closed pipe.
    /// </summary>
    private static void Survive()
    {
        if (!NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "getpid", out nint nothing))
            return;
        foreach (int signal in Harmless)
            PosixProcess.HandleUnlessTaken(signal, nothing);
        for (int signal = FirstRealTime; signal <= LastRealTime; signal++)
            PosixProcess.HandleUnlessTaken(signal, nothing);
    }

    /// <summary>
    /// The kernel drops a signal to a container's first process unless that has a handler, so neither Ctrl+C nor <c>docker stop</c> would end it.
    /// The runtime calls the newest handler first, so these come after those of a command.
    /// </summary>
    private static void EndAsProcess1()
    {
        PosixProcess.StopIgnoring(Interrupt);
        PosixProcess.StopIgnoring(Quit);
        foreach (PosixSignal signal in (PosixSignal[])[PosixSignal.SIGHUP, PosixSignal.SIGINT, PosixSignal.SIGQUIT, PosixSignal.SIGTERM])
        {
            s_registrations.Add(PosixSignalRegistration.Create(signal, static context =>
            {
                if (!context.Cancel)
                    Environment.Exit(ExitCodeOfProcess1);
            }));
        }
    }

    [LibraryImport("libc")]
    private static partial int sigprocmask(int how, ReadOnlySpan<ulong> signals, nint before);
}
