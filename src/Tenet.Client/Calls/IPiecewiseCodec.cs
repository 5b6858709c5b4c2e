using System.Buffers;
using Tenet.Protocol.Calls;

namespace Tenet.Client.Calls;

/// <summary>
/// Takes a large message in pieces of whole fields, so that no buffer holds all of it. <see cref="IMessageCodec{T}.Read"/> gets the first piece.
/// It must forget all earlier ones, which belong to a failed attempt. Such a codec serves one call at a time.
/// </summary>
internal interface IPiecewiseCodec<T> : IMessageCodec<T>
{
    /// <summary>Decodes a further piece. The result for the last piece is the response of the call.</summary>
    T ReadMore(in ReadOnlySequence<byte> bytes);
}
