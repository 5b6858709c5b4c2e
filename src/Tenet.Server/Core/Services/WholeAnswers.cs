using System.Buffers;
using Google.Protobuf;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.State.Mvcc;
using Tenet.State.Watch;

namespace Tenet.Server.Services;

/// <summary>
/// Drains cursors for callers that take whole messages: locks, elections, and programs that call a service themselves. They decode the bytes that a
/// client would get, so no service has a second way to build an answer.
/// </summary>
internal static class WholeAnswers
{
    public static ValueTask<T> WholeAsync<T>(this Answer<T> answer, CallContext context)
        where T : class, IMessage<T>, new() =>
        DecodeAsync(answer, static bytes => ProtobufCodec<T>.Instance.Read(new ReadOnlySequence<byte>(bytes)), context);

    public static ValueTask<RangeResult> WholeAsync(this Answer<RangeResult> answer, CallContext context) => DecodeAsync(answer, RangeResult.Decode, context);

    /// <summary>Gets a writer's own way to send cursors, or one that drains them.</summary>
    public static ICursorWriter ForCursors(this IResponseWriter<WatchReply> responses, CallAccount account) => responses as ICursorWriter ?? new DrainingWriter(responses, account);

    private static async ValueTask<T> DecodeAsync<T>(Answer<T> answer, Func<ReadOnlyMemory<byte>, T> decode, CallContext context)
        where T : class
    {
        using AnswerCursor? cursor = answer.Cursor;
        try
        {
            return cursor is null ? answer.Message! : decode(await cursor.DrainAsync(context.Cancellation));
        }
        catch (RefusalException refusal)
        {
            throw refusal.Error.After(context.Account.Effect).ToException();
        }
        finally
        {
            // A lock or an election goes on after its write, and its later failures are its own.
            context.Account.Effect = CallEffect.None;
        }
    }

    private sealed class DrainingWriter(IResponseWriter<WatchReply> responses, CallAccount account) : ICursorWriter
    {
        /// <summary>The memory of a response for each of its bytes: the bytes, and the decoded events.</summary>
        private const int Copies = 4;

        public async ValueTask WriteAsync(AnswerCursor cursor, CancellationToken cancellation)
        {
            // A client's election can get here, with a deletion of any size.
            long reserved = Math.Min(Copies * cursor.Length, account.Budget.ReservationMax);
            using AnswerCursor owned = cursor;
            await account.ReserveAsync(reserved, cancellation);
            try
            {
                await responses.WriteAsync(WatchReply.Decode(await cursor.DrainAsync(cancellation)), cancellation);
            }
            finally
            {
                account.Charge(-reserved);
            }
        }
    }
}
