using System.Buffers.Binary;
using System.Net.Security;
using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Foundation.Certificates;
using Tenet.Protocol.Calls;
using Tenet.Server.Records;

namespace Tenet.App.Machines;

/// <summary>What both sides of <c>tenet-join/1</c> share: three protobuf messages over TLS, each after its length (docs/spec/cluster-record.md).</summary>
internal static class JoinProtocol
{
    public const string Name = "tenet-join/1";

    /// <summary>For the greeting and the request, which come from a party that is not verified yet.</summary>
    public const int ShortBytesMax = 8 * 1024;

    public const int ResponseBytesMax = RecordSize.UsersMax + 2 * RecordSize.OthersMax;

    /// <summary>The machine's peer certificate. It may have expired: between known machines, only its key counts.</summary>
    /// <exception cref="FormatException">It is missing or damaged.</exception>
    public static SslStreamCertificateContext PairOf(PkiDirectory files) =>
        PemKeyPair.Read(files.Text(MachineLayout.PeerCertificate) ?? "", files.Text(MachineLayout.MemberKey) ?? "");

    public static async Task WriteAsync(Stream stream, IMessage message, CancellationToken cancellation)
    {
        byte[] bytes = [0, 0, 0, 0, .. message.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(bytes, bytes.Length - sizeof(int));
        await stream.WriteAsync(bytes, cancellation);
        await stream.FlushAsync(cancellation);
    }

    /// <exception cref="IOException">The message is missing, too long or malformed.</exception>
    public static async Task<T> ReadAsync<T>(Stream stream, MessageParser<T> parser, int bytesMax, CancellationToken cancellation)
        where T : class, IMessage<T>, new()
    {
        byte[] head = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(head, cancellation);
        uint length = BinaryPrimitives.ReadUInt32BigEndian(head);
        byte[] body = length <= bytesMax ? new byte[length] : throw new IOException($"a message of {Name} is too long");
        await stream.ReadExactlyAsync(body, cancellation);
        return parser.ParseChecked(body);
    }
}
