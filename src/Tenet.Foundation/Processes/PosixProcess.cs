using System.Runtime.InteropServices;

namespace Tenet.Foundation.Processes;

/// <summary>Information about this process, and its termination by a signal. Does nothing on Windows.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class PosixProcess
{
    private const string Threads = "/proc/self/task";
    private const nint DefaultAction = 0;
    private const nint IgnoreAction = 1;
    private const int GetDescriptorFlags = 1;
    private const int CloseOnExecution = 1;
    private const int InterruptedError = 4;
    private const int Terminate = 15;
    private const int Execute = 1;
    private const short PollWritable = 4;
    private const short PollError = 8;
    private const short PollHangUp = 16;

    /// <summary>
    /// True if a person typed the command into an interactive shell. Such a shell creates a process group for each job. Other programs that
    /// start this one on a terminal (container runtimes, recorders, tests) make it a session leader or leave it in the process group of a
    /// script.
    /// </summary>
    public static bool IsJobOfInteractiveShell
    {
        get
        {
            if (OperatingSystem.IsWindows())
                return false;
            int self = Environment.ProcessId;
            return getpgid(0) == self && getsid(0) != self;
        }
    }

    /// <summary>
    /// True if the descriptor was open when the program started. The runtime may have reused the number of a closed one for its own files;
    /// those are recognised because they are closed in child processes.
    /// </summary>
    public static bool IsInherited(int descriptor) => OperatingSystem.IsWindows() || fcntl(descriptor, GetDescriptorFlags) is var flags && flags >= 0 && (flags & CloseOnExecution) == 0;

    /// <summary>
    /// Restores the default action of a signal that was ignored when this process started, as for background processes of shells without
    /// job control. The runtime would continue to ignore it.
    /// </summary>
    public static void StopIgnoring(int signal)
    {
        if (OperatingSystem.IsLinux() && ActionOf(signal) == IgnoreAction)
            _ = Signal(signal, DefaultAction);
    }

    /// <summary>
    /// Ends this process with the signal, so that its parent sees the signal as the cause. Returns only on systems without signals.
    /// </summary>
    public static void EndBy(int signal)
    {
        if (OperatingSystem.IsWindows())
            return;

        // The kernel would drop the signal for a container's first process. This is the code that a shell shows for it.
        if (Environment.ProcessId == 1)
            Environment.Exit(128 + signal);
        _ = Signal(signal, DefaultAction);
        if (kill(Environment.ProcessId, signal) == 0)
            Thread.Sleep(Timeout.Infinite);
    }

    /// <summary>Sends SIGTERM to another process, if that is allowed.</summary>
    internal static void AskToEnd(int process)
    {
        if (!OperatingSystem.IsWindows())
            _ = kill(process, Terminate);
    }

    /// <summary>True if this user may run the file. Windows has no such permission.</summary>
    internal static bool MayRun(string path) => OperatingSystem.IsWindows() || access(path, Execute) == 0;

    /// <summary>The system's words for a signal, such as "Terminated".</summary>
    internal static string SignalText(int signal) => Marshal.PtrToStringUTF8(strsignal(signal)) ?? $"signal {signal}";

    /// <summary>Gives a signal a native handler, unless the runtime or a profiler handles it.</summary>
    internal static void HandleUnlessTaken(int signal, nint handler)
    {
        if (ActionOf(signal) is DefaultAction or IgnoreAction)
            _ = Signal(signal, handler);
    }

    /// <summary>The action is the first field of <c>struct sigaction</c>, which has at most 152 bytes.</summary>
    private static nint? ActionOf(int signal)
    {
        Span<nint> current = stackalloc nint[40];
        return sigaction(signal, 0, current) == 0 ? current[0] : null;
    }

    /// <summary>Blocks until nobody can read what is written to a descriptor. For a file that never happens.</summary>
    /// <returns>False after the timeout, and at once where that cannot be known.</returns>
    internal static bool WaitUntilUnread(int descriptor, int timeoutMilliseconds)
    {
        if (!OperatingSystem.IsLinux() || !IsInherited(descriptor))
            return false;
        // No event is asked for: errors and hang-ups are always reported.
        PollRequest request = new() { Descriptor = descriptor };
        while (poll(ref request, 1, timeoutMilliseconds) < 0)
        {
            if (Marshal.GetLastPInvokeError() != InterruptedError)
                return false;
        }

        return (request.Happened & (PollError | PollHangUp)) != 0;
    }

    /// <summary>Writes all bytes. It waits for space also if another process has made the descriptor non-blocking.</summary>
    /// <exception cref="IOException">The reader has gone, or the disk is full.</exception>
    internal static void Write(int descriptor, ReadOnlySpan<byte> bytes)
    {
        int wouldBlock = OperatingSystem.IsLinux() ? 11 : 35;
        PollRequest writable = new() { Descriptor = descriptor, Wanted = PollWritable };
        while (!bytes.IsEmpty)
        {
            nint written = write(descriptor, bytes, (nuint)bytes.Length);
            int error = written < 0 ? Marshal.GetLastPInvokeError() : 0;
            if (error == 0)
                bytes = bytes[(int)written..];
            else if (error == wouldBlock)
                _ = poll(ref writable, 1, Timeout.Infinite);
            else if (error != InterruptedError)
                throw new IOException(Marshal.GetPInvokeErrorMessage(error), error);
        }
    }

    /// <summary>True if a thread of this process is in an uninterruptible wait, which is how Linux waits for a disk. False on other systems.</summary>
    internal static bool AnyThreadWaitsForDisk() => OperatingSystem.IsLinux() && Directory.Exists(Threads) && Directory.EnumerateDirectories(Threads).Any(WaitsForDisk);

    private static bool WaitsForDisk(string thread)
    {
        try
        {
            string stat = File.ReadAllText(Path.Combine(thread, "stat"));
            return stat.AsSpan(stat.LastIndexOf(')') + 1).StartsWith(" D");
        }
        catch (IOException)
        {
            // The thread has ended.
            return false;
        }
    }

    /// <summary>Sets a variable for native libraries, which do not see those that .NET sets. Null removes it. No other thread may read one meanwhile.</summary>
    internal static void SetNativeVariable(string name, string? value) => _ = value is null ? unsetenv(name) : setenv(name, value, overwrite: 1);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int setenv(string name, string value, int overwrite);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int unsetenv(string name);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int access(string path, int mode);

    [LibraryImport("libc")]
    private static partial nint strsignal(int signal);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int poll(ref PollRequest requests, nuint count, int milliseconds);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint write(int descriptor, ReadOnlySpan<byte> bytes, nuint count);

    [LibraryImport("libc")]
    private static partial int getpgid(int process);

    [LibraryImport("libc")]
    private static partial int getsid(int process);

    [LibraryImport("libc")]
    private static partial int fcntl(int descriptor, int command);

    [LibraryImport("libc")]
    private static partial int kill(int process, int signal);

    [LibraryImport("libc")]
    private static partial int sigaction(int signal, nint wanted, Span<nint> before);

    /// <param name="number">The signal.</param>
    /// <param name="action">0 is the default action.</param>
    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint Signal(int number, nint action);

    [StructLayout(LayoutKind.Sequential)]
    private struct PollRequest
    {
        public int Descriptor;
        public short Wanted;
        public short Happened;
    }
}
