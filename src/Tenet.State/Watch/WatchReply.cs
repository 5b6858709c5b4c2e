using System.Buffers;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.State.Watch;

/// <summary>
/// A response on a watch stream. Its events are encoded and shared with other responses. <see cref="WatchReplyCodec"/> writes it. It is a
/// value type, so that a thousand watchers of one key need space in their queues, but no objects.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct WatchReply
{
    /// <summary>The watch ID; −1 for none.</summary>
    public long WatchId { get; internal init; }

    /// <summary>The revision up to which the watcher has all events after this response; 0 in a response that cancels a watcher because its history is compacted.</summary>
    public long Revision { get; internal init; }

    /// <summary>The cluster ID for the header.</summary>
    public ulong ClusterId { get; internal init; }

    /// <summary>The member ID for the header.</summary>
    public ulong MemberId { get; internal init; }

    /// <summary>The Raft term for the header.</summary>
    public ulong RaftTerm { get; internal init; }

    /// <summary>True if it responds to a create request.</summary>
    public bool Created { get; internal init; }

    /// <summary>True if the watcher is cancelled.</summary>
    public bool Canceled { get; internal init; }

    /// <summary>The compact revision, if the watcher is cancelled because of it; otherwise 0.</summary>
    public long CompactRevision { get; internal init; }

    /// <summary>The reason of a cancellation; null for none.</summary>
    public string? CancelReason { get; internal init; }

    /// <summary>True if the next response has more events of the last revision.</summary>
    public bool Fragment { get; internal init; }

    /// <summary>The number of events.</summary>
    public int EventCount => Events.Count;

    internal ArraySegment<WatchEvent> Events { get; init; }

    /// <summary>The events, if they are not in memory.</summary>
    internal StoredEvents? Stored { get; init; }

    /// <summary>True if the events include previous values.</summary>
    internal bool WithPrevious { get; init; }

    /// <summary>True if the watcher allows fragments.</summary>
    internal bool MayBeFragmented { get; init; }

    /// <summary>The size of the events without previous values, which counts for the limit of the queue.</summary>
    internal long EventBytes { get; init; }

    /// <summary>True if it contains no events: a response to a request, a progress notification or a cancellation.</summary>
    internal bool IsAnswer => Events.Count == 0 && Stored is null;

    /// <summary>The revision of its first event.</summary>
    internal long FirstRevision => Stored?.First.Main ?? Events[0].Revision;

    /// <summary>Creates the generated message, for callers that do not write protobuf.</summary>
    public WatchResponse ToMessage()
    {
        ArrayBufferWriter<byte> bytes = new();
        WatchReplyCodec.Instance.Write(this, bytes);
        return WatchResponse.Parser.ParseFrom(bytes.WrittenSpan);
    }

    /// <summary>Takes back a response that <see cref="EventMessages"/> has encoded.</summary>
    internal static WatchReply Decode(ReadOnlyMemory<byte> encoded)
    {
        WatchResponse response = WatchResponse.Parser.ParseFrom(encoded.Span);
        return new WatchReply
        {
            WatchId = response.WatchId,
            Revision = response.Header.Revision,
            ClusterId = response.Header.ClusterId,
            MemberId = response.Header.MemberId,
            RaftTerm = response.Header.RaftTerm,
            Fragment = response.Fragment,
            Events = response.Events.Select(WatchEvent.Of).ToArray(),
            WithPrevious = true,
        };
    }
}
