using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Framing;

namespace Tenet.Client.Tests.Servers;

/// <summary>Creates one watch for each connection, tells one event, and ends the first connections with an HTTP/2 error code.</summary>
internal sealed class GoAwayServer : IAsyncDisposable
{
    private const byte Data = 0, Headers = 1, Settings = 4, Ping = 6, GoAway = 7;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _serving;

    /// <param name="errors">With which code each connection ends; those after the last go on.</param>
    public GoAwayServer(params int[] errors)
    {
        _listener.Start();
        _serving = ServeAsync(errors);
    }

    public string Endpoint => _listener.LocalEndpoint.ToString()!;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        // The loop may be between two accepts. A stopped listener would throw there before it looks at the token.
        await _serving;
        _listener.Stop();
        _stop.Dispose();
    }

    private async Task ServeAsync(int[] errors)
    {
        List<Task> connections = [];
        try
        {
            for (int i = 0; ; i++)
            {
                Socket accepted = await _listener.AcceptSocketAsync(_stop.Token);
                connections.Add(AnswerAsync(accepted, i, i < errors.Length ? errors[i] : null));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task AnswerAsync(Socket accepted, int number, int? error)
    {
        await using NetworkStream stream = new(accepted, ownsSocket: true);
        try
        {
            await stream.ReadExactlyAsync(new byte[24], _stop.Token);
            await SendAsync(stream, Settings, 0, 0, []);
            int call = 0;
            while (true)
            {
                (byte type, byte flags, int id, byte[] payload) = await ReadAsync(stream);
                if (type == Settings && flags == 0)
                    await SendAsync(stream, Settings, 1, 0, []);
                if (type == Ping && flags == 0)
                    await SendAsync(stream, Ping, 1, 0, payload);
                if (type != Data || payload.Length == 0 || call != 0)
                    continue;
                call = id;
                // ":status: 200", and a content type that is not indexed.
                await SendAsync(stream, Headers, 4, id, [0x88, 0x0F, 0x10, 16, .. "application/grpc"u8]);
                WatchResponse created = new() { Header = new ResponseHeader { Revision = number + 1 }, Created = true };
                WatchResponse told = new() { Header = new ResponseHeader { Revision = number + 2 } };
                told.Events.Add(new Protocol.Mvccpb.Event { Kv = new() { Key = ByteString.CopyFromUtf8($"{number}"), ModRevision = number + 2 } });
                await SendAsync(stream, Data, 0, id, [.. Frame(created), .. Frame(told)]);
                if (error is not { } code)
                    continue;
                byte[] goAway = new byte[8];
                BinaryPrimitives.WriteInt32BigEndian(goAway.AsSpan(4), code);
                await SendAsync(stream, GoAway, 0, 0, goAway);
                accepted.Shutdown(SocketShutdown.Send);
                // Closed with bytes unread, the connection would be reset, and the client might not hear the code.
                await stream.CopyToAsync(Stream.Null, _stop.Token);
                return;
            }
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // The client has gone, or the test is over.
        }
    }

    private async Task<(byte Type, byte Flags, int Stream, byte[] Payload)> ReadAsync(NetworkStream stream)
    {
        byte[] head = new byte[9];
        await stream.ReadExactlyAsync(head, _stop.Token);
        byte[] payload = new byte[(head[0] << 16) | (head[1] << 8) | head[2]];
        await stream.ReadExactlyAsync(payload, _stop.Token);
        return (head[3], head[4], BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(5)), payload);
    }

    private async Task SendAsync(NetworkStream stream, byte type, byte flags, int id, byte[] payload)
    {
        byte[] frame = new byte[9 + payload.Length];
        BinaryPrimitives.WriteUInt16BigEndian(frame.AsSpan(1), (ushort)payload.Length);
        frame[3] = type;
        frame[4] = flags;
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), id);
        payload.CopyTo(frame, 9);
        await stream.WriteAsync(frame, _stop.Token);
    }

    private static byte[] Frame(WatchResponse message)
    {
        byte[] frame = new byte[MessageFrame.HeaderBytes + message.CalculateSize()];
        MessageFrame.WriteHeader(frame, compressed: false, frame.Length - MessageFrame.HeaderBytes);
        message.WriteTo(frame.AsSpan(MessageFrame.HeaderBytes));
        return frame;
    }
}
