using System.Buffers;
using Google.Protobuf;
using Tenet.Foundation.Binary;
using Tenet.Protocol.Mvccpb;
using Tenet.State.Mvcc;

namespace Tenet.State.Watch;

/// <summary>
/// An event in the format of <c>WatchResponse.events</c>, shared by all responses that contain it. Its KeyValue is the stored record, so it
/// is not encoded again.
/// </summary>
internal sealed class WatchEvent(MvccEvent change)
{
    private const byte EventsTag = (11 << 3) | 2;
    private const byte TypeTag = 1 << 3;
    private const byte KeyValueTag = (2 << 3) | 2;
    private const byte PreviousTag = (3 << 3) | 2;
    private const byte Delete = 1;
    private const int HeadBytesMax = 16;

    /// <summary>So many streams read a large previous value for themselves. A shared copy costs about as much as their reads.</summary>
    private const int LoneReadersMax = 3;

    // Needed by each response that contains the event.
    private readonly int _contentBytes = (change.IsDelete ? 2 : 0) + SizeOfField(change.Length);

    private Previous? _previous;
    private int _readers;

    public bool IsDelete => change.IsDelete;

    public long Revision => change.Revision.Main;

    public MvccEvent Change => change;

    /// <summary>The loaded previous KeyValue; empty if there is none.</summary>
    public ReadOnlySpan<byte> PreviousKeyValue => _previous!.KeyValue.Span;

    /// <summary>Takes back an event that was sent, with its previous value. It does not know its place within its revision.</summary>
    public static WatchEvent Of(Event sent)
    {
        KeyValue pair = sent.Kv;
        MvccEvent decoded = new(sent.Type == Event.Types.EventType.Delete, new Revision(pair.ModRevision, 0), pair.Key.Memory, pair.ToByteArray(), pair.CreateRevision);
        return new WatchEvent(decoded) { _previous = new Previous(sent.PrevKv?.ToByteArray()) };
    }

    /// <summary>Counts the events that did not create their key.</summary>
    public static int CountWithPast(ReadOnlySpan<WatchEvent> events)
    {
        int count = 0;
        foreach (WatchEvent each in events)
            count += each.Change.IsCreate ? 0 : 1;
        return count;
    }

    /// <summary>
    /// Loads the previous KeyValue, unless that was done before. There is none if the event created the key, or if the previous revision is
    /// compacted. Any thread; if two threads do it at the same time, one result is kept.
    /// </summary>
    /// <returns>False if it is longer than <paramref name="bytesMax"/>. It is not kept then, because other streams hold this event too.</returns>
    public bool TryLoadPrevious(IWatchHistory history, long bytesMax)
    {
        if (_previous is { } loaded)
            return loaded.KeyValue.Length <= bytesMax;
        ReadOnlyMemory<byte> previous = default;
        if (!change.IsCreate)
            history.TryGetAt(change.Key.Span, Revision - 1, out previous);
        if (previous.Length > bytesMax)
            return false;
        Interlocked.CompareExchange(ref _previous, new Previous(previous), null);
        return true;
    }

    /// <summary>Counts a stream that wants the previous value. True if so many have come that they should share one copy.</summary>
    public bool CountReader() => Interlocked.Increment(ref _readers) > LoneReadersMax;

    /// <summary>Adds the event to a sink, with a previous KeyValue that may be empty. Large values are not copied in one piece.</summary>
    public void AddTo(RecordSink sink, ReadOnlySpan<byte> previous)
    {
        int content = ContentBytes(previous.Length);
        sink.Added(SizeOfField(content));
        if (sink.Output is not { } output)
            return;
        Span<byte> head = output.GetSpan(HeadBytesMax);
        output.Advance(WriteHead(head, content));
        change.WriteTo(output);
        if (previous.IsEmpty)
            return;
        output.Advance(WriteTag(output.GetSpan(HeadBytesMax), PreviousTag, previous.Length));
        output.Write(previous);
    }

    /// <summary>The number of bytes that <see cref="AddTo"/> adds.</summary>
    public int SizeWith(ReadOnlySpan<byte> previous) => SizeOfField(ContentBytes(previous.Length));

    /// <summary>The number of bytes that <see cref="Write"/> writes.</summary>
    public int SizeOf(bool withPrevious) => SizeOfField(ContentBytes(withPrevious));

    /// <summary>
    /// Writes the event with tag and length, <see cref="SizeOf"/> bytes. Before writing with the previous value, call <see
    /// cref="TryLoadPrevious"/>.
    /// </summary>
    public void Write(Span<byte> target, bool withPrevious)
    {
        int at = WriteHead(target, ContentBytes(withPrevious));
        change.WriteTo(target[at..]);
        if (!withPrevious || _previous!.KeyValue.IsEmpty)
            return;

        at += change.Length;
        at += WriteTag(target[at..], PreviousTag, _previous.KeyValue.Length);
        _previous.KeyValue.Span.CopyTo(target[at..]);
    }

    /// <summary>Writes everything before the KeyValue's bytes.</summary>
    private int WriteHead(Span<byte> target, int contentBytes)
    {
        int at = WriteTag(target, EventsTag, contentBytes);
        if (change.IsDelete)
        {
            target[at++] = TypeTag;
            target[at++] = Delete;
        }

        return at + WriteTag(target[at..], KeyValueTag, change.Length);
    }

    private int ContentBytes(bool withPrevious) => withPrevious ? ContentBytes(_previous!.KeyValue.Length) : _contentBytes;

    private int ContentBytes(int previousLength) => previousLength == 0 ? _contentBytes : _contentBytes + SizeOfField(previousLength);

    private static int SizeOfField(int length) => 1 + CodedOutputStream.ComputeLengthSize(length) + length;

    private static int WriteTag(Span<byte> target, byte tag, int length)
    {
        target[0] = tag;
        return 1 + Varint.Write(target[1..], (ulong)length);
    }

    /// <summary>The previous KeyValue; empty if there is none (an existing one is never empty).</summary>
    private sealed record Previous(ReadOnlyMemory<byte> KeyValue);
}
