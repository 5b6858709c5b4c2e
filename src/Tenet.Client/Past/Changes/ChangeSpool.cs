using Google.Protobuf;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Client.Past.Changes;

/// <summary>A list of changes of any length, in a <see cref="Spool"/>.</summary>
/// <param name="allowance">Keeps the list in memory, and limits it; null for no limit.</param>
internal sealed class ChangeSpool(MemoryAllowance? allowance = null) : IDisposable
{
    private const Event.Types.EventType Freeing = Event.Types.EventType.Delete;

    private readonly Spool _records = new(mayUseFile: allowance is null);

    public long Count { get; private set; }

    /// <returns>Its position, for <see cref="ReadAt"/>.</returns>
    /// <exception cref="UndoException">The temporary file cannot be written, or the allowance is used up.</exception>
    public long Add(Change change)
    {
        Event.Types.EventType type = change.FreesSpace ? Freeing : default;
        byte[] record = new Event { Type = type, PrevKv = change.Before, Kv = change.After }.ToByteArray();
        allowance?.Take(record.Length);
        long position = _records.Add(record);
        Count++;
        return position;
    }

    /// <summary>Reads from the start.</summary>
    /// <exception cref="UndoException">The end of the temporary file cannot be written.</exception>
    public IEnumerable<Change> Read() => WithPositions().Select(static each => each.Change);

    /// <summary>Reads from the start, and gives the positions of the wanted changes.</summary>
    /// <exception cref="UndoException">The end of the temporary file cannot be written.</exception>
    public IEnumerable<long> PositionsOf(Func<Change, bool> isWanted) => WithPositions().Where(each => isWanted(each.Change)).Select(static each => each.Position);

    /// <summary>Reads one change, after <see cref="Flush"/>.</summary>
    public Change ReadAt(long position) => Next(ref position);

    /// <exception cref="UndoException">The temporary file cannot be written.</exception>
    public void Flush() => _records.Flush();

    public void Dispose() => _records.Dispose();

    private IEnumerable<(long Position, Change Change)> WithPositions()
    {
        Flush();
        for (long position = 0; position < _records.Length;)
            yield return (position, Next(ref position));
    }

    private Change Next(ref long position)
    {
        Event read = Event.Parser.ParseFrom(_records.Read(ref position));
        return new(read.PrevKv, read.Kv) { FreesSpace = read.Type == Freeing };
    }
}
