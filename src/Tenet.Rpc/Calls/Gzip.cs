using System.Buffers;
using System.IO.Compression;
using Tenet.Rpc.Http2;

namespace Tenet.Rpc.Calls;

/// <summary>The only supported compression. Decompression is bounded: a small message never grows beyond the limit.</summary>
internal static class Gzip
{
    /// <summary>
    /// Decompresses one message. False if it would exceed <paramref name="bytesMax"/>; throws <see cref="InvalidDataException"/> if it is not gzip.
    /// </summary>
    public static bool TryDecompress(in ReadOnlySequence<byte> compressed, int bytesMax, PooledPieces message)
    {
        using MemoryStream source = new(compressed.ToArray(), writable: false);
        using GZipStream gzip = new(source, CompressionMode.Decompress);
        while (message.Length <= bytesMax)
        {
            int read = gzip.Read(message.GetSpan());
            if (read == 0)
                return true;
            message.Advance(read);
        }

        return false;
    }

    public static byte[] Compress(ReadOnlySpan<byte> message)
    {
        using MemoryStream target = new();
        using (GZipStream gzip = new(target, CompressionLevel.Fastest, leaveOpen: true))
            gzip.Write(message);
        return target.ToArray();
    }
}
