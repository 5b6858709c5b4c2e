using Tenet.CommandLine;

namespace Tenet.Ctl.Usage;

/// <summary>The terminal's alternate screen. What the terminal showed before comes back at the end.</summary>
internal sealed class Screen : IDisposable
{
    private const string Enter = "\e[?1049h";
    private const string Leave = "\e[?1049l";
    private const string Home = "\e[H";
    private const string EraseToEnd = "\e[K";
    private const string EraseBelow = "\e[J";
    private const string WrapOff = "\e[?7l";
    private const string WrapOn = "\e[?7h";

    /// <summary>The runtime switches the cursor keys and the keypad to application mode, and does not switch back.</summary>
    private const string PlainKeys = "\e[?1l\e>";

    private readonly CommandConsole _console;
    private readonly Lock _lock = new();
    private bool _isLeft;

    public Screen(CommandConsole console)
    {
        _console = console;
        // SIGQUIT ends the process without unwinding.
        AppDomain.CurrentDomain.ProcessExit += Exiting;
        Write(Enter);
    }

    /// <summary>The space for text. The last column stays free, because erasing the rest of a full line would erase it.</summary>
    public static (int Width, int Height) Size => Console.IsOutputRedirected || Console.WindowWidth < 2 || Console.WindowHeight < 1
        ? (79, 24)
        : (Console.WindowWidth - 1, Console.WindowHeight);

    /// <summary>Reads the keys that were pressed, and tells whether q is among them.</summary>
    public bool ReadQuit()
    {
        while (_console.InputIsTerminal && Console.KeyAvailable)
        {
            if (Console.ReadKey(intercept: true).KeyChar is 'q' or 'Q')
                return true;
        }

        return false;
    }

    /// <summary>Replaces what is shown. Lines do not wrap, even if the terminal takes some characters for wider than we do.</summary>
    public void Show(IEnumerable<string> lines) => Write(WrapOff + Home + string.Join(EraseToEnd + "\r\n", lines) + EraseBelow + WrapOn);

    public void Dispose()
    {
        AppDomain.CurrentDomain.ProcessExit -= Exiting;
        lock (_lock)
        {
            Write(PlainKeys + Leave);
            _isLeft = true;
        }
    }

    private void Exiting(object? sender, EventArgs arguments) => Dispose();

    private void Write(string text)
    {
        lock (_lock)
        {
            if (_isLeft)
                return;
            _console.Out.Write(text);
            _console.Out.Flush();
        }
    }
}
