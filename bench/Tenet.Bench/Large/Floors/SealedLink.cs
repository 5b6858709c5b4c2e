using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace Tenet.Bench.Large.Floors;

/// <summary>
/// One end of a connection that does only what TLS must: AES-128-GCM on records of 16 KiB, over a blocking loopback socket. Both ends know the length of
/// each message. It protects nothing, because key and nonce are fixed.
/// </summary>
internal sealed class SealedLink(Socket socket) : IDisposable
{
    /// <summary>The most that one system call moves. It fits the processor's cache.</summary>
    public const int PieceBytes = 256 * 1024;

    /// <summary>The size of a message without a value.</summary>
    public const int NoteBytes = 64;

    private const int RecordBytes = 16 * 1024;
    private const int TagBytes = 16;
    private const int TimeoutMilliseconds = 60_000;

    private static readonly byte[] Nonce = new byte[12];

    private readonly AesGcm _cipher = new(new byte[16], TagBytes);
    private readonly byte[] _wire = new byte[SealedLength(PieceBytes)];

    public static LinkEnds Connect()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        Socket near = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        near.Connect(listener.LocalEndpoint);
        return new LinkEnds(Over(near), Over(listener.AcceptSocket()));
    }

    public void Send(ReadOnlySpan<byte> message)
    {
        for (int start = 0; start < message.Length; start += PieceBytes)
        {
            ReadOnlySpan<byte> piece = message.Slice(start, Math.Min(PieceBytes, message.Length - start));
            for (int at = 0; at < piece.Length; at += RecordBytes)
            {
                int length = Math.Min(RecordBytes, piece.Length - at);
                Span<byte> record = _wire.AsSpan(SealedLength(at), length + TagBytes);
                _cipher.Encrypt(Nonce, piece.Slice(at, length), record[..length], record[length..]);
            }

            socket.Send(_wire.AsSpan(0, SealedLength(piece.Length)));
        }
    }

    public void Receive(Span<byte> message)
    {
        for (int start = 0; start < message.Length; start += PieceBytes)
        {
            Span<byte> piece = message.Slice(start, Math.Min(PieceBytes, message.Length - start));
            Fill(_wire.AsSpan(0, SealedLength(piece.Length)));
            for (int at = 0; at < piece.Length; at += RecordBytes)
            {
                int length = Math.Min(RecordBytes, piece.Length - at);
                Span<byte> record = _wire.AsSpan(SealedLength(at), length + TagBytes);
                _cipher.Decrypt(Nonce, record[..length], record[length..], piece.Slice(at, length));
            }
        }
    }

    public void Dispose()
    {
        socket.Dispose();
        _cipher.Dispose();
    }

    private static SealedLink Over(Socket socket)
    {
        (socket.NoDelay, socket.ReceiveTimeout, socket.SendTimeout) = (true, TimeoutMilliseconds, TimeoutMilliseconds);
        return new SealedLink(socket);
    }

    private static int SealedLength(int bytes) => bytes + (bytes + RecordBytes - 1) / RecordBytes * TagBytes;

    private void Fill(Span<byte> rest)
    {
        while (!rest.IsEmpty)
        {
            int read = socket.Receive(rest);
            rest = read > 0 ? rest[read..] : throw new EndOfStreamException();
        }
    }
}

/// <summary>Both ends of a connection.</summary>
internal sealed record LinkEnds(SealedLink Client, SealedLink Server) : IDisposable
{
    public void Dispose()
    {
        Client.Dispose();
        Server.Dispose();
    }
}
