using System.Buffers;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Calls;

/// <summary>Encodes the responses of one call, as fast as its client reads. What the client has not read is charged to the call, as in the real transport.</summary>
/// <param name="connection">The call's connection.</param>
/// <param name="account">Its account.</param>
/// <param name="pace">How its client reads.</param>
/// <param name="sent">Gets each complete message. A client drops an incomplete one.</param>
internal sealed class AnswerSender(SimConnection connection, CallAccount account, Pace pace, Action<byte[]> sent)
{
    private SimProcess Server => connection.Server;

    private World World => Server.World;

    private long CompactRevision => Server.Member!.Engine.Data.Store.CompactRevision;

    public IResponseWriter<T> WriterOf<T>(IMessageCodec<T> codec) => new Writer<T>(this, codec);

    /// <returns>The size of the message.</returns>
    public int Send<T>(T message, IMessageCodec<T> codec)
    {
        byte[] bytes = new byte[codec.SizeOf(message)];
        codec.Write(message, bytes);
        Deliver(bytes);
        return bytes.Length;
    }

    public async ValueTask SendAsync(AnswerCursor cursor, CancellationToken cancellation)
    {
        ArrayBufferWriter<byte> message = new((int)cursor.Length);
        (long compacted, int defragmentations, int snapshots) = (CompactRevision, Server.DefragmentationTurns, Server.Snapshots);
        int unread = 0;
        using (cursor)
        {
            Server.Planted?.BeforeSending(cursor);
            for (bool hasMore = true; hasMore;)
            {
                await WaitForClientAsync(unread, cancellation);
                int before = message.WrittenCount;
                hasMore = await ProduceAsync(cursor, message, cancellation);
                unread = message.WrittenCount - before;
            }
        }

        if (message.WrittenCount != cursor.Length)
            World.Fail(new Violation(CheckerNames.Encoding, $"{account.Method} announced {cursor.Length} bytes and sent {message.WrittenCount}"));
        World.Calls.Add(KindOf(account.Method));
        World.Calls.Add(CallEvent.AcrossCompaction, CompactRevision != compacted);
        World.Calls.Add(CallEvent.AcrossDefragmentation, Server.DefragmentationTurns != defragmentations);
        World.Calls.Add(CallEvent.AcrossSnapshot, Server.Snapshots != snapshots);
        Deliver(message.WrittenSpan.ToArray());
        await WaitForClientAsync(unread, cancellation);
    }

    private static CallEvent KindOf(string? method) => method switch
    {
        "/etcdserverpb.KV/Range" => CallEvent.LargeRanges,
        "/etcdserverpb.KV/Txn" => CallEvent.LargeTransactions,
        CallHead.Watch => CallEvent.LargeWatchResponses,
        _ => CallEvent.LargePreviousValues,
    };

    private ValueTask<bool> ProduceAsync(AnswerCursor cursor, ArrayBufferWriter<byte> message, CancellationToken cancellation)
    {
        int waiting = account.Budget.Waiting;
        ValueTask<bool> producing = cursor.ProduceAsync(account, message, prefix: default, pace.PieceBytes, cancellation);
        World.Calls.Add(CallEvent.MemoryWaits, account.Budget.Waiting > waiting);
        return producing;
    }

    private void Deliver(byte[] message)
    {
        account.AddSent(message.Length);
        sent(message);
    }

    private async ValueTask WaitForClientAsync(int unread, CancellationToken cancellation)
    {
        // At the end all read promptly, because watchers must then get everything in time.
        if (unread == 0 || World.Load.IsStopping || !connection.Random.Chance(pace.PauseChance))
            return;
        account.Charge(unread);
        account.Stall();
        try
        {
            await Task.Delay(connection.Random.NextDouble() * pace.PauseMax, Server.Machine.Clock, cancellation);
        }
        finally
        {
            account.Resume();
            account.Charge(-unread);
        }
    }

    private sealed class Writer<T>(AnswerSender sender, IMessageCodec<T> codec) : IResponseWriter<T>, ICursorWriter
    {
        public ValueTask WriteAsync(T message, CancellationToken cancellation, bool moreFollows = false) => sender.WaitForClientAsync(sender.Send(message, codec), cancellation);

        public ValueTask WriteAsync(AnswerCursor cursor, CancellationToken cancellation) => sender.SendAsync(cursor, cancellation);
    }
}
