using System.Buffers;
using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Ctl.Keys;

/// <summary>
/// Collects an answer of any size in little memory. It is printed only when it is complete. So a failed or repeated call prints nothing, and a
/// slow reader of the output cannot stall the call, which the member or the timeout would end.
/// </summary>
internal sealed class RangeAnswer : IPiecewiseCodec<RangeResponse>, IDisposable
{
    /// <summary>Blocks of ordinary keys stay off the heap for large objects.</summary>
    private const int BlockBytes = 32 * 1024;

    private readonly BlockSpool _blocks = new(Path.GetTempFileName);
    private readonly RangeResponse _openBlock = new();
    private int _openBytes;

    /// <summary>The answer without its keys.</summary>
    public RangeResponse Summary { get; private set; } = new();

    /// <summary>Merges a part of the answer.</summary>
    public void Add(RangeResponse part)
    {
        Summary.MergeFrom(part);
        foreach (KeyValue pair in Summary.Kvs)
            Add(pair);
        Summary.Kvs.Clear();
    }

    public void Add(KeyValue pair)
    {
        if (_openBytes >= BlockBytes)
        {
            _blocks.Add(_openBlock.ToByteArray());
            BeginBlock();
        }

        _openBlock.Kvs.Add(pair);
        _openBytes += pair.CalculateSize();
    }

    public IEnumerable<KeyValue> Pairs() => _blocks.Read().SelectMany(static block => RangeResponse.Parser.ParseFrom(block).Kvs).Concat(_openBlock.Kvs);

    public RangeResponse Read(in ReadOnlySequence<byte> bytes)
    {
        Summary = new();
        _blocks.Clear();
        BeginBlock();
        return ReadMore(bytes);
    }

    public RangeResponse ReadMore(in ReadOnlySequence<byte> bytes)
    {
        Add(RangeResponse.Parser.ParseFrom(bytes));
        return Summary;
    }

    public int SizeOf(RangeResponse message) => message.CalculateSize();

    public void Write(RangeResponse message, Span<byte> output) => message.WriteTo(output);

    public void Write(RangeResponse message, IBufferWriter<byte> output) => message.WriteTo(output);

    public void Dispose() => _blocks.Dispose();

    private void BeginBlock()
    {
        _openBlock.Kvs.Clear();
        _openBytes = 0;
    }
}
