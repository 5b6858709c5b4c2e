using Tenet.Client.Space;
using Tenet.CommandLine;
using Tenet.Foundation.Text;
using Tenet.Offline.Output;
using Tenet.Offline.Space;

namespace Tenet.Ctl.Space;

/// <summary>Shows how far <c>usage</c> has read the keys of a member that cannot count them.</summary>
internal sealed class PagingLines(CommandConsole console) : IPagingProgress, IDisposable
{
    /// <summary>Progress for a log, where a line cannot be replaced.</summary>
    private const long LineMilliseconds = 5_000;

    private ProgressLine? _line;
    private long _all;
    private long _shownAt;

    public void Begun(long keys, long revision)
    {
        Tell($"This member cannot count its keys itself. Reading {SpaceText.Keys(keys)} at revision {revision}.");
        (_line, _all, _shownAt) = (new(console), keys, Environment.TickCount64);
    }

    public void Read(long keys, long bytes)
    {
        if (Environment.TickCount64 - _shownAt <= (console.ErrorIsTerminal ? 0 : LineMilliseconds))
            return;
        _shownAt = Environment.TickCount64;
        string text = $"Read {SpaceText.Number(keys)} of {SpaceText.Keys(_all)}, {ByteCounts.Format(bytes)}";
        if (console.ErrorIsTerminal)
            _line?.Show(text);
        else
            Tell(text);
    }

    public void Compacted()
    {
        _line?.Dispose();
        Tell("A compaction has removed the revision that was being read. Starting again.");
    }

    public void Dispose() => _line?.Dispose();

    private void Tell(string text)
    {
        console.Error.Line(text);
        console.Error.Flush();
    }
}
