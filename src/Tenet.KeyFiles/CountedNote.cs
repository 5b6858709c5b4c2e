namespace Tenet.KeyFiles;

/// <summary>One note for something that can occur in many lines of a file.</summary>
/// <param name="text">A sentence without its full stop.</param>
internal sealed class CountedNote(string text)
{
    private int _count;
    private long _firstLine;

    /// <summary>The note, or nothing if no line was added.</summary>
    public string[] IfAny => _count == 0 ? [] : [$"{text} ({_count:N0}, the first in line {_firstLine})."];

    public void Add(long line)
    {
        if (_count++ == 0)
            _firstLine = line;
    }
}
