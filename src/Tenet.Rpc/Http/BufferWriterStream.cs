using System.Buffers;
using Tenet.Foundation;

namespace Tenet.Rpc.Http;

/// <summary>Writes to a buffer, for code that needs a stream.</summary>
internal sealed class BufferWriterStream(IBufferWriter<byte> output) : SequentialStream
{
    public override bool CanWrite => true;

    public override void Write(ReadOnlySpan<byte> buffer) => output.Write(buffer);

    public override void Write(byte[] buffer, int offset, int count) => output.Write(buffer.AsSpan(offset, count));
}
