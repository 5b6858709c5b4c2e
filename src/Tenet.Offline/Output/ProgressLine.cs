using System.Globalization;
using Tenet.CommandLine;

namespace Tenet.Offline.Output;

/// <summary>Shows the progress in one line of standard error, if that is a terminal. The line changes at most ten times a second.</summary>
internal sealed class ProgressLine(CommandConsole console) : IProgressLine, IDisposable
{
    private const long PauseMilliseconds = 100;
    private const string EraseToEnd = "\e[K";

    private readonly Lock _lock = new();
    private long _dueAt;
    private bool _isWritten;

    private bool IsDue => console.ErrorIsTerminal && Environment.TickCount64 >= _dueAt;

    public void Report(string what, long done, long all)
    {
        if (!IsDue)
            return;
        Show(all > 0
            ? string.Create(CultureInfo.InvariantCulture, $"{what}: {done * 100.0 / all:0} %")
            : string.Create(CultureInfo.InvariantCulture, $"{what}: {done}"));
    }

    /// <summary>Shows the text, unless the last one was shown just before.</summary>
    public void Show(string text)
    {
        if (!console.ErrorIsTerminal)
            return;
        lock (_lock)
        {
            if (!IsDue)
                return;
            _dueAt = Environment.TickCount64 + PauseMilliseconds;
            Write(text);
        }
    }

    /// <summary>Removes the line. Nothing is shown afterwards.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _dueAt = long.MaxValue;
            if (_isWritten)
                Write("");
        }
    }

    private void Write(string text)
    {
        _isWritten = text.Length > 0;
        console.Error.Write($"\r{text}{EraseToEnd}");
        console.Error.Flush();
    }
}
