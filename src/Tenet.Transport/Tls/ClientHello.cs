using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Tenet.Transport.Listening;

namespace Tenet.Transport.Tls;

/// <summary>Looks at a client's first TLS record (RFC 8446, 4.1.2) without consuming it. The TLS library alone judges whether it is valid.</summary>
internal static class ClientHello
{
    private const int BytesMax = 4096;
    private const int RecordHeaderBytes = 5;
    private const int ProtocolsMax = 8;

    /// <summary>The headers of record and message, the version, and the random bytes.</summary>
    private const int FixedBytes = RecordHeaderBytes + 4 + 2 + 32;

    private const byte HandshakeRecord = 0x16;
    private const byte AlpnExtension = 16;
    private const int PauseMillisecondsMax = 500;

    /// <summary>Waits for the whole record, without a buffer, and gets the protocols that it offers.</summary>
    /// <exception cref="IOException">The client has gone.</exception>
    public static async Task<List<string>> WaitAsync(ConnectionContext connection, CancellationToken cancellation)
    {
        if (await connection.PeekAsync(new byte[1], cancellation) == 0)
            throw new EndOfStreamException();
        for (int pause = 2; ; pause = Math.Min(2 * pause, PauseMillisecondsMax))
        {
            if (await PeekAsync(connection, cancellation) is { } protocols)
                return protocols;
            if (connection.HasHungUp())
                throw new EndOfStreamException();

            // A socket with unread bytes cannot wait for more.
            await Task.Delay(pause, cancellation);
        }
    }

    /// <summary>Gets the offered protocols: none if the bytes are no hello, and null if more must arrive.</summary>
    public static List<string>? ProtocolsOf(ReadOnlySpan<byte> record)
    {
        if (record is not [HandshakeRecord, ..])
            return [];
        if (record.Length < RecordHeaderBytes || record.Length < Math.Min(BytesMax, RecordHeaderBytes + BinaryPrimitives.ReadUInt16BigEndian(record[3..])))
            return null;
        ReadOnlySpan<byte> extension = FindAlpn(record[Math.Min(FixedBytes, record.Length)..]);
        ReadOnlySpan<byte> names = TakeVector(ref extension, 2);
        List<string> protocols = [];
        while (!names.IsEmpty && protocols.Count < ProtocolsMax)
            protocols.Add(Encoding.Latin1.GetString(TakeVector(ref names, 1)));
        return protocols;
    }

    private static async ValueTask<List<string>?> PeekAsync(ConnectionContext connection, CancellationToken cancellation)
    {
        using IMemoryOwner<byte> buffer = MemoryPool<byte>.Shared.Rent(BytesMax);
        int count = await connection.PeekAsync(buffer.Memory, cancellation);
        return ProtocolsOf(buffer.Memory.Span[..count]);
    }

    private static ReadOnlySpan<byte> FindAlpn(ReadOnlySpan<byte> rest)
    {
        _ = TakeVector(ref rest, 1); // session ID
        _ = TakeVector(ref rest, 2); // cipher suites
        _ = TakeVector(ref rest, 1); // compression methods
        ReadOnlySpan<byte> extensions = TakeVector(ref rest, 2);
        while (extensions.Length >= 2)
        {
            bool isAlpn = extensions is [0, AlpnExtension, ..];
            extensions = extensions[2..];
            ReadOnlySpan<byte> content = TakeVector(ref extensions, 2);
            if (isAlpn)
                return content;
        }

        return [];
    }

    /// <summary>Takes a length and as many of its bytes as there are.</summary>
    private static ReadOnlySpan<byte> TakeVector(scoped ref ReadOnlySpan<byte> rest, int lengthBytes)
    {
        if (rest.Length < lengthBytes)
            return rest = [];
        int length = lengthBytes == 1 ? rest[0] : BinaryPrimitives.ReadUInt16BigEndian(rest);
        int end = Math.Min(rest.Length, lengthBytes + length);
        ReadOnlySpan<byte> content = rest[lengthBytes..end];
        rest = rest[end..];
        return content;
    }
}
