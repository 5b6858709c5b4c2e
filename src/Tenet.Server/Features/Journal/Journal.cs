namespace Tenet.Server.Features.Journal;

/// <summary>Bytes of one block.</summary>
internal readonly record struct JournalPiece(ReadOnlyMemory<byte> Bytes, bool BeginsBlock);

/// <summary>The records of the latest entries, in order. Not thread-safe.</summary>
/// <param name="bytesMax">The oldest blocks are dropped beyond this size.</param>
internal sealed class Journal(int bytesMax = Journal.BytesMaxByDefault)
{
    /// <summary>Two million entries that are seconds apart, or six million under full load.</summary>
    public const int BytesMaxByDefault = 6 << 20;

    private const int BlockBytes = 31 << 10;

    /// <summary>About the memory of a block beside its bytes.</summary>
    private const int BlockOverhead = 256;

    private readonly List<JournalBlock> _closed = [];
    private JournalBlock.Writer _open = new();
    private long _closedBytes;
    private (int Blocks, int Bytes) _taken;

    /// <summary>The last record, without its author. Its revision is 0 if there is none.</summary>
    public (ulong Index, long Revision, long Time) End { get; private set; }

    /// <summary>Adds blocks that were stored.</summary>
    /// <exception cref="InvalidDataException">They are malformed.</exception>
    public void Load(IEnumerable<byte[]> blocks)
    {
        foreach (byte[] block in blocks)
            AddClosed(block);
        EntryRecord last = _closed.Count == 0 ? default : _closed[^1].Records.Last();
        End = (last.Index, last.Revision, last.Time);
        _taken = (_closed.Count, 0);
    }

    public void Add(in EntryRecord record)
    {
        if (_open.Length >= BlockBytes || (record.Time < End.Time && _open.Length > 0))
        {
            AddClosed(_open.Bytes.ToArray());
            _open = new JournalBlock.Writer();
        }

        _open.Add(record);
        End = (record.Index, record.Revision, record.Time);
    }

    /// <summary>The blocks as they are now. Any thread may read them.</summary>
    public JournalBlock[] Blocks() => _open.Length == 0 ? [.. _closed] : [.. _closed, JournalBlock.Of(_open.Bytes)];

    /// <summary>Gets what was added since the last call, or everything.</summary>
    public List<JournalPiece> Take(bool isWhole)
    {
        List<JournalPiece> pieces = [];
        for ((int i, int from) = isWhole ? default : _taken; i <= _closed.Count; i++, from = 0)
        {
            ReadOnlyMemory<byte> bytes = i < _closed.Count ? _closed[i].Bytes : _open.Bytes;
            if (bytes.Length > from)
                pieces.Add(new JournalPiece(bytes[from..], BeginsBlock: from == 0));
        }

        _taken = (_closed.Count, _open.Length);
        return pieces;
    }

    private void AddClosed(byte[] bytes)
    {
        _closed.Add(JournalBlock.Of(bytes));
        _closedBytes += bytes.Length + BlockOverhead;
        while (_closedBytes > bytesMax)
        {
            _closedBytes -= _closed[0].Bytes.Length + BlockOverhead;
            _closed.RemoveAt(0);
            _taken = _taken.Blocks == 0 ? default : (_taken.Blocks - 1, _taken.Bytes);
        }
    }
}
