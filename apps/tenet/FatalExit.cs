using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using System.Text;
using Tenet.Foundation.Processes;

namespace Tenet.App;

/// <summary>The one exit of a program that cannot stop in order. Nothing is lost, because every acknowledged write is in the log.</summary>
/// <remarks>
/// The runtime's own crash path needs memory and locks, and two threads in it can wait for each other for ever. This one calls only the C library,
/// through addresses that it looked up at the start. It first sets an alarm whose handler is <c>_exit</c>. So the kernel ends the process even if
/// standard error is a full pipe, or the garbage collector never lets this thread go on. A handler also works in process 1, which ignores default actions.
/// </remarks>
internal static unsafe class FatalExit
{
    private const int Failed = 1;
    private const int StandardError = 2;
    private const int AlarmSignal = 14;
    private const uint SecondsMax = 5;

    private static delegate* unmanaged<int, void> _exit;
    private static delegate* unmanaged<uint, uint> _alarm;
    private static delegate* unmanaged<int, void*, void*> _signal;
    private static delegate* unmanaged<int, byte*, nuint, nint> _write;
    private static bool _hasStandardError;
    private static int _isEnding;

    /// <summary>Writes the queued lines, which may say what has led to a bug. It waits for a limited time.</summary>
    public static Action? FlushLog { get; set; }

    private static ReadOnlySpan<byte> OutOfMemoryLine =>
        "fatal error: out of memory. Raise --memory-limit, or the limit of the container, and start the member again. No acknowledged write is lost.\n"u8;

    /// <summary>Makes this the end of every unhandled exception. Windows keeps the runtime's.</summary>
    public static void Prepare()
    {
        if (OperatingSystem.IsWindows())
            return;
        nint program = NativeLibrary.GetMainProgramHandle();
        _alarm = (delegate* unmanaged<uint, uint>)NativeLibrary.GetExport(program, "alarm");
        _signal = (delegate* unmanaged<int, void*, void*>)NativeLibrary.GetExport(program, "signal");
        _write = (delegate* unmanaged<int, byte*, nuint, nint>)NativeLibrary.GetExport(program, "write");
        _exit = (delegate* unmanaged<int, void>)NativeLibrary.GetExport(program, "_exit");
        _hasStandardError = PosixProcess.IsInherited(StandardError);
        ExceptionHandling.SetUnhandledExceptionHandler(static failure =>
        {
            End(failure);
            return false;
        });
    }

    /// <summary>Ends the process within seconds, whatever happens from now on. The first call sets the time.</summary>
    public static void SetDeadline(uint seconds = SecondsMax)
    {
        if (_exit is null || Interlocked.Exchange(ref _isEnding, 1) == 1)
            return;
        _signal(AlarmSignal, _exit);
        _alarm(seconds);
    }

    /// <summary>Does not return.</summary>
    public static void End(Exception failure)
    {
        if (_exit is null)
            Environment.FailFast(null, failure);
        SetDeadline();
        End(failure.GetBaseException() is OutOfMemoryException ? OutOfMemoryLine : Describe(failure), Failed);
    }

    /// <summary>Does not return.</summary>
    public static void End(ReadOnlySpan<byte> line, int exitCode)
    {
        if (_exit is null)
        {
            Console.Error.Write(Encoding.UTF8.GetString(line));
            Environment.Exit(exitCode);
        }

        SetDeadline();
        fixed (byte* start = line)
        {
            if (_hasStandardError)
                _write(StandardError, start, (nuint)line.Length);
        }

        _exit(exitCode);
    }

    /// <summary>The last log lines and the stack trace of a bug are worth a try. The exit does not depend on them.</summary>
    private static ReadOnlySpan<byte> Describe(Exception failure)
    {
        try
        {
            FlushLog?.Invoke();
            return Encoding.UTF8.GetBytes($"Unhandled exception. {failure}\n");
        }
        catch (OutOfMemoryException)
        {
            return OutOfMemoryLine;
        }
    }
}
