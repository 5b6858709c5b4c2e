using System.Buffers;
using System.Runtime.InteropServices;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.State.Backends;
using Tenet.State.Mvcc;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Watch;

/// <summary>
/// A large watch response, as one message or as several. Events and previous values come from memory or from a pinned view. The bytes are those
/// of <see cref="WatchReplyCodec"/>.
/// </summary>
/// <param name="store">The store; it may be null if there is no view.</param>
/// <param name="reply">The response.</param>
/// <param name="view">The view for stored events and previous values; null if all are in memory.</param>
/// <param name="fragmentBytes">The size at which a message ends: between two revisions, or anywhere if its watcher allows fragments.</param>
internal sealed class EventMessages(MvccStore? store, WatchReply reply, PinnedView? view, long fragmentBytes) : PiecewiseMessage
{
    private const int BriefBytes = 32 * 1024;

    private Position _start = new(0, reply.Stored?.First ?? default);
    private Position _at;
    private bool _isAtEnd;
    private long _lastRevision;

    /// <summary>The revision of the first event that is left for the next message; 0 if the measured one is the last.</summary>
    private long _cutAt;
    private bool _isFragment;
    private long _eventBytes;
    private int _largest;

    /// <summary>The records that the next step reads from the history. Previous values can fill a step long before it has used them all.</summary>
    private int _sliceRecords = MvccStore.SliceKeys;

    /// <summary>The previous values, if this response has its own. They are disposed with it.</summary>
    public PreviousValues? Previous { get; init; }

    /// <summary>The number of events in the measured message. It can be 0, and the message is not sent then.</summary>
    public int EventCount { get; private set; }

    public override long Length => WatchReplyCodec.Instance.SizeOf(Prefix) + _eventBytes;

    public override int LargestPart => _largest;

    public override bool IsInMemory => view is null;

    /// <summary>True if encoding it takes less time than waking another thread.</summary>
    public bool IsBrief => IsInMemory && reply.EventBytes <= BriefBytes;

    private WatchReply Prefix => reply with { Events = default, Fragment = _isFragment, Revision = WatchHeader.Revision(_cutAt, reply.Revision) };

    public override IEnumerable<ReadStep> Measure(CallAccount? account)
    {
        RecordSink sink = new() { StepBytesMax = store?.Limits.StepBytes ?? RecordSink.StepBytes };
        (_at, _isAtEnd, _cutAt, _isFragment, EventCount) = (_start, false, 0, false, 0);
        while (!_isAtEnd && _cutAt == 0 && sink.Length <= LengthMax)
            yield return Step(sink, int.MaxValue, fragmentBytes);
        (_eventBytes, _largest) = (sink.Length, sink.Largest);
    }

    public override IEnumerable<ReadStep> Write(RecordSink sink)
    {
        WatchReplyCodec.Instance.Write(Prefix, sink.Output!);
        sink.Added(WatchReplyCodec.Instance.SizeOf(Prefix));
        int count = EventCount;
        (_at, _isAtEnd, EventCount) = (_start, false, 0);
        while (!_isAtEnd && EventCount < count)
            yield return Step(sink, count, long.MaxValue);
    }

    /// <summary>Goes on to the next message after this one was written; false if there is none.</summary>
    public bool MoveNext()
    {
        _start = _at;
        return _cutAt != 0;
    }

    /// <summary>Takes all steps at once, and keeps the messages in memory whatever their size.</summary>
    public Queue<WatchReply> ReadAll()
    {
        Queue<WatchReply> messages = new();
        do
        {
            ArrayBufferWriter<byte> bytes = new();
            foreach (ReadStep _ in Measure(null).Concat(Write(new RecordSink { Output = bytes })))
            {
                // The steps fill the buffer.
            }

            if (EventCount > 0)
                messages.Enqueue(WatchReply.Decode(bytes.WrittenMemory));
        }
        while (MoveNext());
        return messages;
    }

    public override void Dispose()
    {
        view?.Dispose();
        Previous?.Dispose();
    }

    private ReadStep Step(RecordSink sink, int countMax, long bytesMax)
    {
        ReadOnlySpan<WatchEvent> events = NextEvents(sink.StepBytesMax, out Revision next, out bool hasMore);
        using BackendRead? read = reply.WithPrevious && view is not null ? store!.OpenRead(view) : null;
        long start = sink.Length;
        long prefix = WatchReplyCodec.Instance.SizeOf(reply with { Events = default, Fragment = true });
        int taken = 0;
        for (; taken < events.Length && EventCount < countMax && sink.Length - start < sink.StepBytesMax; taken++, EventCount++)
        {
            ReadOnlySpan<byte> previous = Previous is { } own ? own[_at.Index + taken] : PreviousOf(events[taken], read);
            long revision = events[taken].Revision;

            // As in etcd, a message ends before the event with which it would reach the limit.
            bool isFull = EventCount > 0 && prefix + sink.Length + events[taken].SizeWith(previous) >= bytesMax;
            if (isFull && (reply.MayBeFragmented || revision != _lastRevision))
            {
                (_cutAt, _isFragment) = (revision, revision == _lastRevision);
                break;
            }

            _lastRevision = revision;
            events[taken].AddTo(sink, previous);
        }

        // Each event passes here twice: it is measured without an output, and then written.
        if (reply.WithPrevious && sink.Output is not null)
            store?.Metrics?.AddWatchReads(WatchEvent.CountWithPast(events[..taken]));
        _at = new Position(_at.Index + taken, taken < events.Length ? events[taken].Change.Revision : next);
        _sliceRecords = taken < events.Length ? Math.Max(1, taken) : Math.Min(MvccStore.SliceKeys, _sliceRecords + 1 + _sliceRecords / 8);
        _isAtEnd = taken == events.Length && !hasMore;
        return view is null ? default : new ReadStep(MvccStore.SliceKeys, sink.Length - start);
    }

    private ReadOnlySpan<WatchEvent> NextEvents(long bytes, out Revision next, out bool hasMore)
    {
        next = _at.Revision;
        if (reply.Stored is { } stored)
        {
            List<WatchEvent> events = [];
            hasMore = stored.ReadSlice(store!, ref next, _sliceRecords, bytes, events);
            return CollectionsMarshal.AsSpan(events);
        }

        ReadOnlySpan<WatchEvent> rest = reply.Events.AsSpan(_at.Index);
        hasMore = rest.Length > MvccStore.SliceKeys;
        return hasMore ? rest[..MvccStore.SliceKeys] : rest;
    }

    /// <summary>There is no previous value if the event created the key, or if the revision before it was compacted when the view was opened.</summary>
    private ReadOnlySpan<byte> PreviousOf(WatchEvent change, BackendRead? read)
    {
        if (!reply.WithPrevious)
            return default;
        if (read is null)
            return change.PreviousKeyValue;
        if (change.Change.IsCreate || change.Revision <= view!.Revision)
            return default;
        return store!.TryFind(view, change.Change.Key.Span, new Revision(change.Revision, 0), out KeyVersion version) ? store.LoadNextRecord(read, version.Modified) : default;
    }

    /// <summary>The next event: its index among events in memory, and its position in the history.</summary>
    private readonly record struct Position(int Index, Revision Revision);
}
