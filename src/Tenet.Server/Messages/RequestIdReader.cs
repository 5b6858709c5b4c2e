using Tenet.Foundation.Binary;

namespace Tenet.Server.Messages;

/// <summary>Finds a request's identifier in its bytes without parsing the rest, so that an entry finds the caller that waits for it.</summary>
internal static class RequestIdReader
{
    private const ulong IdTag = 1 << 3;
    private const ulong HeaderTag = (100 << 3) | LengthDelimited;
    private const int LengthDelimited = 2;

    /// <summary>The identifier; 0 if the bytes have none or are not a request.</summary>
    public static ulong Read(ReadOnlySpan<byte> request)
    {
        ulong headerId = 0;
        while (Varint.TryRead(ref request, out ulong tag))
        {
            if ((tag & 7) == 0)
            {
                if (!Varint.TryRead(ref request, out ulong value))
                    return 0;
                if (tag == IdTag)
                    return value;
            }
            else if ((tag & 7) == LengthDelimited)
            {
                if (!Varint.TryRead(ref request, out ulong length) || length > (ulong)request.Length)
                    return 0;
                if (tag == HeaderTag)
                    headerId = Read(request[..(int)length]);
                request = request[(int)length..];
            }
            else
            {
                return 0;
            }
        }

        return headerId;
    }
}
