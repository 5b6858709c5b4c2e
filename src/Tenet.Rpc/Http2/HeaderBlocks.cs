using System.Buffers;
using System.Diagnostics;
using Tenet.Protocol.Accounting;

namespace Tenet.Rpc.Http2;

/// <summary>
/// Joins HEADERS and CONTINUATION frames, and decodes the block. Every block must be decoded, also that of a refused stream, because it changes the
/// dynamic table (RFC 9113, 4.3). Belongs to the thread that reads the connection.
/// </summary>
/// <param name="account">Is charged for an incomplete block.</param>
internal sealed class HeaderBlocks(CallAccount account)
{
    /// <summary>The maximum length of a header block. No header list within the size limit needs more.</summary>
    private const int BlockBytesMax = HeaderDecoder.ListBytesMax + 64 * 1024;

    /// <summary>Longer blocks are not remembered, and the space for their fields is given back.</summary>
    private const int RepeatedBytesMax = 1024;

    /// <summary>The time limit for receiving a header block, as in etcd.</summary>
    private static readonly TimeSpan TimeMax = TimeSpan.FromMinutes(5);

    private readonly HeaderDecoder _decoder = new();
    private readonly List<HeaderField> _fields = [];
    private ArrayBufferWriter<byte>? _block;
    private long _begunAt;
    private RequestHead? _lastHead;
    private byte[] _lastBlock = [];
    private int _lastLength;
    private int _lastVersion;

    /// <summary>The HEADERS frame of the incomplete block; its stream is 0 if there is none.</summary>
    public Frame Open { get; private set; }

    /// <summary>True if the last block had more fields than allowed.</summary>
    public bool IsTooLong => _decoder.IsTooLong;

    /// <summary>Any thread.</summary>
    public bool IsOverdue(long now) => Volatile.Read(ref _begunAt) is not 0 and var begunAt && Stopwatch.GetElapsedTime(begunAt, now) > TimeMax;

    public void Begin(in Frame frame, ReadOnlySpan<byte> fragment)
    {
        Open = frame;
        Volatile.Write(ref _begunAt, Stopwatch.GetTimestamp());
        _block = new ArrayBufferWriter<byte>();
        Add(fragment);
    }

    public void Add(ReadOnlySpan<byte> fragment)
    {
        // The decoder's state would be lost with the block, so the connection must end (RFC 9113, 10.5.1).
        if (_block!.WrittenCount + fragment.Length > BlockBytesMax)
            throw new Http2Exception(Http2Error.EnhanceYourCalm, "a header block is too long");
        int capacity = _block.Capacity;
        _block.Write(fragment);
        account.Charge(_block.Capacity - capacity);
    }

    public RequestHead Finish()
    {
        ArrayBufferWriter<byte> block = _block!;
        (Open, _block) = (default, null);
        Volatile.Write(ref _begunAt, 0);
        account.Charge(-block.Capacity);
        return Decode(block.WrittenSpan);
    }

    /// <summary>Decodes a whole block. Callers often repeat a block, so the last result is reused if neither the block nor the dynamic table has changed.</summary>
    public RequestHead Decode(ReadOnlySpan<byte> block)
    {
        if (_lastHead is not null && _decoder.Version == _lastVersion && block.SequenceEqual(_lastBlock.AsSpan(0, _lastLength)))
            return _lastHead;
        int version = _decoder.Version;
        _decoder.Decode(block, _fields);
        RequestHead head = new(_fields);
        _fields.Clear();
        _lastHead = null;
        if (block.Length > RepeatedBytesMax)
            _fields.TrimExcess();
        else if (_decoder.Version == version)
            Remember(head, block);
        return head;
    }

    private void Remember(RequestHead head, ReadOnlySpan<byte> block)
    {
        if (_lastBlock.Length < block.Length)
            _lastBlock = new byte[block.Length];
        block.CopyTo(_lastBlock);
        (_lastHead, _lastLength, _lastVersion) = (head, block.Length, _decoder.Version);
    }
}
