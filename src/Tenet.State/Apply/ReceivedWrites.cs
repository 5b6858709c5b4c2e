using System.Buffers;
using Google.Protobuf;
using Tenet.Foundation.Binary;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Mvcc;

namespace Tenet.State.Apply;

/// <summary>
/// Gives a large write one array, from the transport to the log, the peers and the watchers. The request is received as the first field of its entry,
/// and its values refer to that. The header is added behind it when it is proposed.
/// </summary>
internal static class ReceivedWrites
{
    /// <summary>Holds a header and the notes, with names of usual length.</summary>
    private const int SpareBytes = 160;

    /// <summary>The runtime does not move the arrays of much larger writes, and to compare them would take large buffers.</summary>
    private const int BytesMax = 60 * 1024;

    public static IMessageCodec<PutRequest> Puts { get; } = new Codec<PutRequest>(WriteEntry.PutTag, WriteEntry.ReadPut);

    public static IMessageCodec<TxnRequest> Transactions { get; } = new Codec<TxnRequest>(WriteEntry.TxnTag, WriteEntry.ReadTxn);

    /// <summary>True if one of these codecs has read the request, so that its values never change.</summary>
    public static bool Has(InternalRaftRequest request) => WriteOf(request)?.Received is not null;

    /// <summary>
    /// Encodes an entry in the array of its request. The entry is encoded as any other, and compared with what the client has sent. So no unusual form
    /// of a message gets into the log, where etcd might read it differently.
    /// </summary>
    /// <param name="request">The request with its header.</param>
    /// <param name="bytesMax">The maximum size.</param>
    /// <param name="noteBytes">Are left at the end for the caller, and do not count against the maximum.</param>
    /// <returns>Empty if the entry needs an array of its own, or is too large.</returns>
    public static Memory<byte> TryEncode(InternalRaftRequest request, int bytesMax, int noteBytes)
    {
        if (WriteOf(request) is not { Received: [_, ..] received } write)
            return default;
        write.Received = [];
        int size = request.CalculateSize();
        if (size > bytesMax || size + noteBytes > received.Length)
            return default;

        byte[] buffer = ReusedBuffers.Rent(size);
        Span<byte> entry = buffer.AsSpan(0, size);
        request.WriteTo(entry);
        int filled = received.Length - SpareBytes;
        bool isSame = entry.StartsWith(received.AsSpan(0, filled));
        if (isSame)
            entry[filled..].CopyTo(received.AsSpan(filled));
        ReusedBuffers.Return(buffer);
        return isSame ? received.AsMemory(0, size + noteBytes) : default;
    }

    private static IReceivedWrite? WriteOf(InternalRaftRequest request) => (IReceivedWrite?)request.Put ?? request.Txn;

    private sealed class Codec<T>(byte tag, Func<ReadOnlyMemory<byte>, T> read) : IMessageCodec<T>
        where T : class, IMessage<T>, IReceivedWrite, new()
    {
        public T Read(in ReadOnlySequence<byte> bytes)
        {
            T? inPlace = bytes.Length is >= MvccEvent.SharedValueBytesMin and <= BytesMax ? ReadInPlace(bytes) : null;
            return inPlace ?? ProtobufCodec<T>.Instance.Read(bytes);
        }

        public int SizeOf(T message) => message.CalculateSize();

        public void Write(T message, Span<byte> output) => message.WriteTo(output);

        public void Write(T message, IBufferWriter<byte> output) => message.WriteTo(output);

        private T? ReadInPlace(in ReadOnlySequence<byte> bytes)
        {
            int length = (int)bytes.Length;
            int start = 1 + Varint.SizeOf((ulong)length);
            byte[] received = LargeArrays.AllocateDirty(start + length + SpareBytes);
            received[0] = tag;
            Varint.Write(received.AsSpan(1), (ulong)length);
            bytes.CopyTo(received.AsSpan(start));
            T? request = WriteEntry.TryRead(received.AsMemory(start, length), read);
            request?.Received = received;
            return request;
        }
    }
}
