using Tenet.CommandLine;
using Tenet.Foundation.Processes;

namespace Tenet.Ctl.Processes;

/// <summary>
/// Ends the process by SIGPIPE when the reader of its output is gone, as in <c>watch key | head -1</c>. .NET ignores both the signal and
/// EPIPE, so such a pipeline would never end. Commands that write keys or files do not use it: they must finish.
/// </summary>
internal static class BrokenPipe
{
    private const int StandardOutput = 1;
    private const int Signal = 13;

    public static void EndsProcess(CommandConsole console)
    {
        if (IsRedirected(console))
            new Thread(static () => Watch(Timeout.Infinite)) { IsBackground = true, Name = "broken pipe" }.Start();
    }

    /// <summary>For a command that is about to report success. On a busy machine it can finish before the watching thread runs.</summary>
    public static void CheckNow(CommandConsole console)
    {
        if (IsRedirected(console))
            Watch(timeoutMilliseconds: 0);
    }

    private static bool IsRedirected(CommandConsole console) => console.IsOfProcess && !console.OutputIsTerminal;

    private static void Watch(int timeoutMilliseconds)
    {
        if (PosixProcess.WaitUntilUnread(StandardOutput, timeoutMilliseconds))
            PosixProcess.EndBy(Signal);
    }
}
