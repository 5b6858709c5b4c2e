using System.Buffers;
using Tenet.Foundation;
using Tenet.Rpc.Http2;

namespace Tenet.Rpc.Http;

/// <summary>Reads the data of a request, and writes that of its answer.</summary>
internal sealed class PageBody(Http2Stream stream, Func<CancellationToken, Task> start) : SequentialStream
{
    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            bool isAll = stream.HasAllData || stream.IsGone;
            ReadOnlySequence<byte> bytes = stream.Read();
            int count = (int)Math.Min(bytes.Length, buffer.Length);
            bytes.Slice(0, count).CopyTo(buffer.Span);
            stream.Use(count);
            if (stream.IsAbandoned)
                throw new IOException("the caller is gone");
            if (count > 0 || isAll || buffer.Length == 0)
                return count;
            await stream.MoreAsync(seen: 0, cancellationToken);
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await start(cancellationToken);
        if (buffer.Length == 0)
            return;
        if (stream.IsGone)
            throw new IOException("the caller is gone");
        stream.Connection.Responses.Send(stream, fields: null, buffer.Span, last: null);
        await stream.WaitToWriteAsync().AsTask().WaitAsync(cancellationToken);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => start(cancellationToken);
}
