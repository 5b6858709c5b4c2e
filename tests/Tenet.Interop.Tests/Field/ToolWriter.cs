using System.Collections.Concurrent;

namespace Tenet.Interop.Tests.Field;

/// <summary>Writes one new key after another with a command-line tool, until the test ends.</summary>
internal sealed class ToolWriter
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    private readonly ConcurrentQueue<Write> _acknowledged = new();
    private readonly string _tool;
    private readonly Task _writing;
    private volatile bool _stopped;

    /// <param name="site">Where it runs.</param>
    /// <param name="tool">Its name.</param>
    /// <param name="write">Writes the key with this number; null if the write was not acknowledged.</param>
    public ToolWriter(Site site, string tool, Func<int, Task<Write?>> write)
    {
        _tool = tool;
        _writing = Task.Run(async () =>
        {
            for (int number = 0; !_stopped; number++)
            {
                if (await write(number) is { } done)
                    _acknowledged.Enqueue(done);
                await Task.Delay(Pause);
            }
        });
        site.AtEnd(() =>
        {
            _stopped = true;
            return _writing;
        });
    }

    public IReadOnlyList<Write> Acknowledged => [.. _acknowledged];

    /// <summary>Waits for two more writes, because the first may have been acknowledged before this call.</summary>
    public Task WritesAsync()
    {
        int wanted = _acknowledged.Count + 2;
        return Eventually.TrueAsync($"{_tool} writes", async _ =>
        {
            if (_writing.IsFaulted)
                await _writing;
            return _acknowledged.Count >= wanted;
        }, Site.WaitMax);
    }
}
