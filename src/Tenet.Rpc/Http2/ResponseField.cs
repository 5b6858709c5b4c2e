using System.Text;

namespace Tenet.Rpc.Http2;

/// <summary>An encoded header field of a response. The fields that every call has are created once, and go into the caller's HPACK dynamic table.</summary>
internal sealed class ResponseField
{
    private const int NotKept = -1;

    /// <summary>The number of fields that go into the dynamic table. Together they are far smaller than the smallest useful table.</summary>
    public const int KeptCount = 3;

    private ResponseField(string name, string value, int kept)
    {
        byte[] nameBytes = Encoding.UTF8.GetBytes(name);
        byte[] valueBytes = Encoding.UTF8.GetBytes(value);
        Kept = kept;
        Bytes = [0, .. HeaderEncoder.Number(nameBytes.Length, 7), .. nameBytes, .. HeaderEncoder.Number(valueBytes.Length, 7), .. valueBytes];
    }

    public ResponseField(string name, string value)
        : this(name, value, NotKept)
    {
    }

    public static ResponseField CallContentType { get; } = new("content-type", "application/grpc", 0);

    public static ResponseField StatusOk { get; } = new("grpc-status", "0", 1);

    public static ResponseField NoMessage { get; } = new("grpc-message", "", 2);

    /// <summary>The field as an HPACK literal without indexing.</summary>
    public byte[] Bytes { get; }

    /// <summary>The field's index among those that go into the dynamic table; negative for the others.</summary>
    public int Kept { get; }

    public static ResponseField HttpStatus(int status) => new(":status", status.ToString(System.Globalization.CultureInfo.InvariantCulture));
}
