using Tenet.Foundation.Guests;
using Tenet.Foundation.Processes;

namespace Tenet.App.Logging;

/// <summary>Opens standard output and standard error for a log.</summary>
internal static class StandardStreams
{
    private const int Output = 1;
    private const int Error = 2;

    /// <summary>Standard output.</summary>
    public static Stream OpenOutput() => StandardStream.OpenOutput() ?? Stream.Null;

    /// <summary>Standard error.</summary>
    public static Stream OpenError() => StandardStream.OpenError() ?? Stream.Null;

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
}
