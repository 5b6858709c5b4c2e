using System.Buffers;
using System.Globalization;
using System.Text;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Tenet.Server.Features.Journal;

/// <summary>The file <c>member/journal</c> (docs/spec/storage.md, "The journal of entries"). One caller at a time.</summary>
internal sealed class JournalFile(IFileSystem files, string directory, ulong clusterId, int bytesMax = Journal.BytesMaxByDefault / 3 * 4)
{
    private const int LengthAt = 4;
    private const int BeginsAt = 6;
    private const int AnchorAt = 7;
    private const int RecordsAt = AnchorAt + 32;

    private readonly string _path = Path.Combine(directory, DataFiles.Journal);
    private readonly byte[] _head = Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"tenet-journal 1 {clusterId:x16}\n"));
    private long _end;
    private long _syncedEnd;
    private bool _isSound;

    /// <summary>True if the next write must be <see cref="Rewrite"/>: the file is missing, foreign, damaged or full.</summary>
    public bool NeedsRewrite => !_isSound || _end >= bytesMax;

    /// <summary>Loads the records up to the last sound anchor that is of the member's history.</summary>
    /// <param name="journal">An empty journal.</param>
    /// <param name="isOwn">Judges an anchor, and is told whether the file ends with it.</param>
    /// <returns>That anchor.</returns>
    public JournalAnchor ReadInto(Journal journal, Func<JournalAnchor, bool, bool> isOwn)
    {
        byte[] content = ReadAll();
        if (!content.AsSpan().StartsWith(_head))
            return default;
        (JournalAnchor last, int end) = (default, _head.Length);
        for (int at = end; IsFrame(content.AsSpan(at));)
        {
            JournalAnchor anchor = ReadAnchor(content.AsSpan(at + AnchorAt));
            at += LengthOf(content.AsSpan(at));
            if (isOwn(anchor, !IsFrame(content.AsSpan(at))))
                (last, end) = (anchor, at);
        }

        journal.Load(BlocksIn(content.AsMemory(_head.Length..end)));
        (_end, _isSound) = (end, end == content.Length);
        return last;
    }

    public void Append(List<JournalPiece> pieces, JournalAnchor anchor, bool syncs)
    {
        if (pieces.Count == 0 && (!syncs || _syncedEnd == _end))
            return;
        _isSound = false;
        using (IFile file = files.Open(_path, FileOpenMode.Existing, FileAccess.ReadWrite))
            Write(file, pieces, anchor, syncs);
        _isSound = true;
    }

    public void Rewrite(List<JournalPiece> pieces, JournalAnchor anchor)
    {
        (_isSound, _end) = (false, _head.Length);
        using DurableFile file = new(files, _path);
        file.Write(_head);
        Write(file.Draft, pieces, anchor, syncs: true);
        file.Finish();
        _isSound = true;
    }

    private static int LengthOf(ReadOnlySpan<byte> frame) => RecordsAt + ReadUInt16LittleEndian(frame[LengthAt..]);

    private static bool IsFrame(ReadOnlySpan<byte> rest) =>
        rest.Length > RecordsAt && LengthOf(rest) <= rest.Length && ReadUInt32LittleEndian(rest) == Crc32C.Compute(rest[LengthAt..LengthOf(rest)]);

    private static JournalAnchor ReadAnchor(ReadOnlySpan<byte> bytes) =>
        new(ReadUInt64LittleEndian(bytes), ReadUInt64LittleEndian(bytes[8..]), ReadUInt64LittleEndian(bytes[16..]), ReadUInt64LittleEndian(bytes[24..]));

    private static IEnumerable<byte[]> BlocksIn(ReadOnlyMemory<byte> frames)
    {
        ArrayBufferWriter<byte> block = new();
        while (!frames.IsEmpty)
        {
            int length = LengthOf(frames.Span);
            block.Write(frames.Span[RecordsAt..length]);
            frames = frames[length..];
            if (!frames.IsEmpty && frames.Span[BeginsAt] == 0)
                continue;
            yield return block.WrittenSpan.ToArray();
            block.ResetWrittenCount();
        }
    }

    private static ReadOnlySpan<byte> Encode(JournalPiece piece, JournalAnchor anchor)
    {
        Span<byte> frame = new byte[RecordsAt + piece.Bytes.Length];
        WriteUInt16LittleEndian(frame[LengthAt..], checked((ushort)piece.Bytes.Length));
        frame[BeginsAt] = (byte)(piece.BeginsBlock ? 1 : 0);
        ReadOnlySpan<ulong> numbers = [anchor.Index, anchor.Term, anchor.RequestIndex, anchor.RequestId];
        for (int i = 0; i < numbers.Length; i++)
            WriteUInt64LittleEndian(frame[(AnchorAt + i * sizeof(ulong))..], numbers[i]);
        piece.Bytes.Span.CopyTo(frame[RecordsAt..]);
        WriteUInt32LittleEndian(frame, Crc32C.Compute(frame[LengthAt..]));
        return frame;
    }

    private byte[] ReadAll()
    {
        if (!files.FileExists(_path))
            return [];
        using IFile file = files.Open(_path, FileOpenMode.Existing, FileAccess.Read);
        byte[] content = new byte[file.Length > 2L * bytesMax ? 0 : file.Length];
        file.Read(content, 0);
        return content;
    }

    private void Write(IFile file, List<JournalPiece> pieces, JournalAnchor anchor, bool syncs)
    {
        for (int i = 0; i < pieces.Count; i++)
        {
            ReadOnlySpan<byte> frame = Encode(pieces[i], i == pieces.Count - 1 ? anchor : default);
            file.Write(frame, _end);
            _end += frame.Length;
        }

        if (!syncs)
            return;
        file.SyncData();
        _syncedEnd = _end;
    }
}
