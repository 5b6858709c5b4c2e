using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;

namespace Tenet.Server.Features.Journal;

/// <summary>
/// The file <c>member/times</c> (docs/spec/storage.md, "Times of revisions"). Records are appended, and synced only now and then. Those that a
/// power loss takes only make their times unknown.
/// </summary>
internal sealed class TimesFile(IFileSystem files, string directory, ulong clusterId, int recordsMax = 2 * TimeMarks.CountMaxByDefault)
{
    private const int RecordBytes = 20;
    private const int CheckedBytes = 16;
    private const int RecordsPerRead = 2_048;

    private readonly string _path = Path.Combine(directory, DataFiles.Times);
    private readonly byte[] _head = Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"tenet-times 1 {clusterId:x16}\n"));
    private int _records;
    private int _syncedRecords;
    private bool _isSound;

    /// <summary>True if the next write must be <see cref="Rewrite"/>: the file is missing, foreign, damaged or full.</summary>
    public bool NeedsRewrite => !_isSound || _records >= recordsMax;

    /// <summary>Adds the records before the first damaged one to a timeline.</summary>
    public void ReadInto(TimeMarks timeline)
    {
        if (!files.FileExists(_path))
            return;
        using IFile file = files.Open(_path, FileOpenMode.Existing, FileAccess.Read);
        byte[] buffer = new byte[RecordsPerRead * RecordBytes];
        if (!buffer.AsSpan(0, file.Read(buffer, 0)).StartsWith(_head))
            return;
        int added;
        do
        {
            added = AddRecords(buffer.AsSpan(0, file.Read(buffer, End)), timeline);
            _records += added;
        }
        while (added == RecordsPerRead && _records < 2 * recordsMax);
        _isSound = file.Length == End;
    }

    public void Append(IReadOnlyList<TimeMark> marks, uint quietUntil)
    {
        byte[] records = Encode(marks, quietUntil);
        _isSound = false;
        using (IFile file = files.Open(_path, FileOpenMode.Existing, FileAccess.ReadWrite))
            file.Write(records, End);
        _records += records.Length / RecordBytes;
        _isSound = true;
    }

    public void Rewrite(IReadOnlyList<TimeMark> marks, uint quietUntil)
    {
        byte[] records = Encode(marks, quietUntil);
        _isSound = false;
        WholeFile.Write(files, _path, [.. _head, .. records]);
        _records = _syncedRecords = records.Length / RecordBytes;
        _isSound = true;
    }

    /// <summary>Makes the appended records durable.</summary>
    public void Sync()
    {
        if (_syncedRecords == _records)
            return;
        _isSound = false;
        using (IFile file = files.Open(_path, FileOpenMode.Existing, FileAccess.ReadWrite))
            file.SyncData();
        _syncedRecords = _records;
        _isSound = true;
    }

    private long End => _head.Length + (long)_records * RecordBytes;

    private static int AddRecords(ReadOnlySpan<byte> records, TimeMarks timeline)
    {
        int count = 0;
        for (; records.Length >= RecordBytes; records = records[RecordBytes..], count++)
        {
            if (BinaryPrimitives.ReadUInt32LittleEndian(records[CheckedBytes..]) != Crc32C.Compute(records[..CheckedBytes]))
                break;
            TimeMark mark = new(
                BinaryPrimitives.ReadInt64LittleEndian(records), BinaryPrimitives.ReadUInt32LittleEndian(records[8..]), BinaryPrimitives.ReadUInt32LittleEndian(records[12..]));
            if (mark.Revision == 0)
                timeline.AddQuiet(mark.To);
            else
                timeline.Add(mark);
        }

        return count;
    }

    /// <summary>The quiet time gets a record with revision 0, unless the last mark implies it.</summary>
    private static byte[] Encode(IReadOnlyList<TimeMark> marks, uint quietUntil)
    {
        bool isImplied = marks.Count > 0 && marks[^1].From >= quietUntil;
        byte[] bytes = new byte[(marks.Count + (isImplied ? 0 : 1)) * RecordBytes];
        for (int i = 0; i < bytes.Length / RecordBytes; i++)
        {
            TimeMark mark = i < marks.Count ? marks[i] : new TimeMark(0, quietUntil, quietUntil);
            Span<byte> record = bytes.AsSpan(i * RecordBytes, RecordBytes);
            BinaryPrimitives.WriteInt64LittleEndian(record, mark.Revision);
            BinaryPrimitives.WriteUInt32LittleEndian(record[8..], mark.From);
            BinaryPrimitives.WriteUInt32LittleEndian(record[12..], mark.To);
            BinaryPrimitives.WriteUInt32LittleEndian(record[CheckedBytes..], Crc32C.Compute(record[..CheckedBytes]));
        }

        return bytes;
    }
}
