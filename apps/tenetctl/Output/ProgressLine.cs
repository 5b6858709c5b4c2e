using Tenet.CommandLine;

namespace Tenet.Ctl.Output;

/// <summary>Shows the progress in one line of standard error, if it is a terminal.</summary>
internal sealed class ProgressLine(CommandConsole console) : IDisposable
{
    private const long PauseMilliseconds = 100;
    private const string EraseToEnd = "\e[K";

    private readonly Lock _lock = new();
    private long _writtenAt = long.MinValue / 2;
    private bool _isWritten;
    private bool _isDisposed;

    /// <summary>Shows the text, unless the last one was shown just before.</summary>
    public void Show(string text)
    {
        if (!console.ErrorIsTerminal)
            return;
        lock (_lock)
        {
            if (_isDisposed || Environment.TickCount64 - _writtenAt < PauseMilliseconds)
                return;
            _writtenAt = Environment.TickCount64;
            _isWritten = true;
            console.Error.Write($"\r{text}{EraseToEnd}");
            console.Error.Flush();
        }
    }

    /// <summary>Removes the line. Nothing is shown afterwards.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        if (!_isWritten)
            return;
        console.Error.Write($"\r{EraseToEnd}");
        console.Error.Flush();
    }
}
