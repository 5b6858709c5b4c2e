using Tenet.Foundation.Processes;

namespace Tenet.CommandLine;

/// <summary>The input and output streams of a command: those of the process, or those of a test.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CommandConsole(Stream input, Stream output, Stream error)
{
    /// <summary>Gets the streams of the process. One that was closed when it started is like <c>/dev/null</c>, as in Go.</summary>
    public static CommandConsole OfProcess() => new(Inherited(0, Console.OpenStandardInput), Inherited(1, Console.OpenStandardOutput), Inherited(2, Console.OpenStandardError))
    {
        InputIsTerminal = !Console.IsInputRedirected,
        OutputIsTerminal = !Console.IsOutputRedirected,
        ErrorIsTerminal = !Console.IsErrorRedirected,
        IsOfProcess = true,
    };

    /// <summary>The input.</summary>
    public InputReader In { get; private init; } = new(input);

    /// <summary>The output for results.</summary>
    public OutputWriter Out { get; private init; } = new(output);

    /// <summary>The output for errors and progress.</summary>
    public OutputWriter Error { get; private init; } = new(error);

    /// <summary>True if the input is a terminal.</summary>
    public bool InputIsTerminal { get; init; }

    /// <summary>True if the output is a terminal.</summary>
    public bool OutputIsTerminal { get; init; }

    /// <summary>True if standard error is a terminal, so that progress may be shown.</summary>
    public bool ErrorIsTerminal { get; init; }

    /// <summary>True if the streams are the standard streams of this process.</summary>
    internal bool IsOfProcess { get; private init; }

    /// <summary>Asks for a password without showing it. Without a terminal it reads the next line of the input; empty at its end.</summary>
    public string AskPassword(string prompt)
    {
        Out.Write(prompt);
        Out.Flush();
        string? answer = InputIsTerminal ? HiddenLine() : In.ReadLine();
        Out.Line();
        Out.Flush();
        return answer ?? "";
    }

    /// <summary>A console whose output goes to standard error. It shares this one's writer, so that lines from both stay whole and in order.</summary>
    internal CommandConsole WithOutputOnError() => new(Stream.Null, Stream.Null, Stream.Null)
    {
        In = In,
        Out = Error,
        Error = Error,
        InputIsTerminal = InputIsTerminal,
        ErrorIsTerminal = ErrorIsTerminal,
    };

    /// <summary>The runtime has given the number of a closed stream to a file of its own.</summary>
    private static Stream Inherited(int descriptor, Func<Stream> open) => PosixProcess.IsInherited(descriptor) ? open() : Stream.Null;

    private static string? HiddenLine()
    {
        System.Text.StringBuilder line = new();
        while (true)
        {
            ConsoleKeyInfo key = Console.ReadKey(intercept: true);
            switch (key.Key)
            {
                case ConsoleKey.Enter:
                    return line.ToString();
                case ConsoleKey.D when key.Modifiers == ConsoleModifiers.Control && line.Length == 0:
                    return null;
                case ConsoleKey.Backspace:
                    line.Length = Math.Max(0, line.Length - 1);
                    break;
                default:
                    if (key.KeyChar != '\0')
                        line.Append(key.KeyChar);
                    break;
            }
        }
    }
}
