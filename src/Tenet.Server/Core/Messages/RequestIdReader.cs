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
        ProtobufReader fields = new(request);
        while (fields.Next())
        {
            if (fields.Tag == IdTag)
                return fields.Number;
            if (fields.Tag == HeaderTag)
                headerId = Read(fields.Bytes);
            else if (!fields.HoldsNumber && !fields.HoldsBytes)
                return 0;
        }

        return fields.IsAtEnd ? headerId : 0;
    }
}
