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
        if (console.IsOfProcess && !console.OutputIsTerminal)
            new Thread(Watch) { IsBackground = true, Name = "broken pipe" }.Start();
    }

    private static void Watch()
    {
        if (PosixProcess.WaitUntilUnread(StandardOutput))
            PosixProcess.EndBy(Signal);
    }
}
