using Tenet.Foundation;

namespace Tenet.Wal.Records;

/// <summary>A record with a valid checksum, and its position.</summary>
internal readonly record struct Record(RecordType Type, ReadOnlyMemory<byte> Data, string Path, long Offset)
{
    public CorruptionException Corrupt(string expected, string found) => new(Path, Offset, expected, found);
}

/// <summary>The type of a record, with the numbers on disk (docs/spec/storage.md, 2.4).</summary>
internal enum RecordType
{
    Metadata = 1,
    Entry = 2,
    State = 3,
    Checksum = 4,
    Snapshot = 5,
}
