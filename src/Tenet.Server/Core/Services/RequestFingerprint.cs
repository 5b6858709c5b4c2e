using System.Buffers;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Tenet.Foundation.Checksums;

namespace Tenet.Server.Services;

/// <summary>Computes the CRC-32C of a request's kind and bytes, in pieces, so that a large one takes no memory.</summary>
internal sealed class RequestFingerprint : IBufferWriter<byte>
{
    [ThreadStatic]
    private static RequestFingerprint? t_own;

    private readonly byte[] _piece = new byte[4 * 1024];
    private uint _checksum;

    public static uint Of(IMessage request)
    {
        RequestFingerprint own = t_own ??= new RequestFingerprint();
        own._checksum = Crc32C.Compute(MemoryMarshal.AsBytes(request.GetType().Name.AsSpan()));
        request.WriteTo(own);
        return own._checksum;
    }

    public void Advance(int count) => _checksum = Crc32C.Update(_checksum, _piece.AsSpan(0, count));

    /// <summary>The library writes into whatever it gets, and never asks for a size.</summary>
    public Memory<byte> GetMemory(int sizeHint = 0) => _piece;

    public Span<byte> GetSpan(int sizeHint = 0) => _piece;
}
