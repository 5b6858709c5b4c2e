using System.Net;
using System.Threading.Channels;

namespace Tenet.Interop.Tests.Wire;

/// <summary>The body of a request that sends each frame as soon as it is queued.</summary>
internal sealed class QueuedContent(ChannelReader<byte[]> frames) : HttpContent
{
    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
    {
        await stream.FlushAsync();
        await foreach (byte[] frame in frames.ReadAllAsync())
        {
            await stream.WriteAsync(frame);
            await stream.FlushAsync();
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }
}
