using Microsoft.Win32.SafeHandles;
using Tenet.Foundation.Processes;

namespace Tenet.App.Logging;

/// <summary>Opens standard output and standard error for a log.</summary>
internal static class StandardStreams
{
    private const int Output = 1;
    private const int Error = 2;

    /// <summary>Standard output.</summary>
    public static Stream OpenOutput() => Open(Output, Console.IsOutputRedirected, Console.OpenStandardOutput);

    /// <summary>Standard error.</summary>
    public static Stream OpenError() => Open(Error, Console.IsErrorRedirected, Console.OpenStandardError);

    /// <summary>
    /// Drops output to streams that were closed when the program started. The runtime may use their numbers for its own files, and crashes
    /// if something is written to them.
    /// </summary>
    public static void SilenceClosed()
    {
        if (!PosixProcess.IsInherited(Output))
            Console.SetOut(TextWriter.Null);
        if (!PosixProcess.IsInherited(Error))
            Console.SetError(TextWriter.Null);
    }

    /// <remarks>
    /// The runtime's own streams write control characters to a terminal first, which a program that reads the log would see.
    /// </remarks>
    private static Stream Open(int descriptor, bool isRedirected, Func<Stream> ofRuntime)
    {
        if (!PosixProcess.IsInherited(descriptor))
            return Stream.Null;
        return isRedirected || OperatingSystem.IsWindows() ? ofRuntime() : new FileStream(new SafeFileHandle(descriptor, ownsHandle: false), FileAccess.Write, bufferSize: 0);
    }
}
