using Tenet.Foundation.Files;

namespace Tenet.Bolt.Files;

/// <summary>
/// Sends the pages of a commit to the disk in small steps, one at a time. A sync would send all at once, and a log on the same disk would wait behind
/// them. The commit must still sync.
/// </summary>
/// <param name="file">The database.</param>
/// <param name="now">The clock.</param>
/// <param name="hasTime">Asked before each step. While it is false, pages wait for the sync.</param>
internal sealed class WriteSteps(IFile file, Func<TimeSpan> now, Func<bool> hasTime)
{
    /// <summary>A millisecond on an ordinary cloud volume.</summary>
    private const long StepBytes = 128 * 1024;

    /// <summary>Such a volume limits operations too, so a page that does not follow the one before counts for so much more.</summary>
    private const long OperationBytes = 16 * 1024;

    private long _end;
    private long _unsent;

    /// <summary>The longest wait for one step.</summary>
    public TimeSpan LongestWait { get; private set; }

    /// <summary>Notes a page that the writer has got.</summary>
    public void Add(SequentialPageWriter writer, long offset)
    {
        _unsent += writer.Position - offset + (offset == _end ? 0 : OperationBytes);
        _end = writer.Position;
        if (_unsent < StepBytes || !hasTime())
            return;
        _unsent = 0;
        writer.Flush();
        TimeSpan startedAt = now();
        _ = file.TryWriteBehind();
        LongestWait = TimeSpan.FromTicks(Math.Max(LongestWait.Ticks, (now() - startedAt).Ticks));
    }
}
