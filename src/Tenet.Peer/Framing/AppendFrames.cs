using System.Buffers.Binary;
using Tenet.Raft;
using Tenet.Raft.Wire;

namespace Tenet.Peer.Framing;

/// <summary>The first byte of a frame on the append stream.</summary>
internal static class AppendFrames
{
    public const byte LinkHeartbeat = 0;
    public const byte Continuation = 1;
    public const byte Whole = 2;
}

/// <summary>
/// Writes append messages in the short form: if a message continues the one before, only entries and commit index are written
/// (docs/spec/consensus.md, 4.4.2).
/// </summary>
internal sealed class AppendFrameWriter : FrameWriter
{
    private ulong _term;
    private ulong _index;

    public override void WriteHeartbeat(FrameBuffer buffer) => buffer.Byte(AppendFrames.LinkHeartbeat);

    public override void Write(Message message, FrameBuffer buffer)
    {
        var append = (AppendEntries)message;
        if (append.Index == _index && append.LogTerm == _term && append.Term == _term)
            WriteContinuation(append, buffer);
        else
            WriteWhole(append, buffer);
        _index += (ulong)append.Entries.Count;
    }

    private static void WriteContinuation(AppendEntries append, FrameBuffer buffer)
    {
        buffer.Byte(AppendFrames.Continuation);
        buffer.Number((ulong)append.Entries.Count);
        for (int i = 0; i < append.Entries.Count; i++)
        {
            Entry entry = append.Entries[i];
            int size = RaftCodec.SizeOf(entry);
            Span<byte> frame = buffer.Take(sizeof(ulong) + size);
            BinaryPrimitives.WriteUInt64BigEndian(frame, (ulong)size);
            RaftCodec.Write(entry, frame[sizeof(ulong)..]);
        }

        buffer.Number(append.Commit);
    }

    private void WriteWhole(AppendEntries append, FrameBuffer buffer)
    {
        buffer.Byte(AppendFrames.Whole);
        MessageFrameWriter.WriteTo(buffer, append);
        _term = append.Term;
        _index = append.Index;
    }
}

/// <summary>Reads messages that <see cref="AppendFrameWriter"/> has written. Both sides remember term and index of the last one.</summary>
internal sealed class AppendFrameReader(FrameSource source, ulong local, ulong remote) : FrameReader
{
    private ulong _term;
    private ulong _index;

    public override async ValueTask<Message?> ReadAsync(CancellationToken cancellation)
    {
        byte type = await source.ReadByteAsync(cancellation);
        return type switch
        {
            AppendFrames.LinkHeartbeat => null,
            AppendFrames.Continuation => await ReadContinuationAsync(cancellation),
            AppendFrames.Whole => await ReadWholeAsync(cancellation),
            _ => throw new FrameException($"failed to parse type {type} in msgappv2 stream"),
        };
    }

    private async ValueTask<Message> ReadContinuationAsync(CancellationToken cancellation)
    {
        ulong count = await source.ReadNumberAsync(cancellation);
        long left = FrameLimits.StreamFrameBytesMax;
        // The list grows with the data that arrives, because the count may be wrong.
        List<Entry> entries = new((int)Math.Min(count, 1024));
        ulong first = _index;
        for (ulong i = 0; i < count; i++)
        {
            int length = await source.ReadLengthAsync(left, cancellation);
            left -= sizeof(ulong) + length;
            Entry entry = RaftCodec.ReadEntry(await source.ReadBytesAsync(length, cancellation));
            if (entry.Index != ++_index)
                throw new FrameException($"entry {entry.Index} came in place of {_index}");
            entries.Add(entry);
        }

        ulong commit = await source.ReadNumberAsync(cancellation);
        return new AppendEntries(local, remote, _term, _term, first, entries, commit);
    }

    private async ValueTask<Message> ReadWholeAsync(CancellationToken cancellation)
    {
        int length = await source.ReadLengthAsync(FrameLimits.StreamFrameBytesMax, cancellation);
        Message message = RaftCodec.ReadMessage(await source.ReadBytesAsync(length, cancellation));
        if (message is not AppendEntries append)
            throw new FrameException($"{message.Type} came on the msgappv2 stream");
        _term = append.Term;
        _index = append.Index + (ulong)append.Entries.Count;
        return append;
    }
}
