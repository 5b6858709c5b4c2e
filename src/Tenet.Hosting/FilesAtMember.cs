using Microsoft.AspNetCore.Http.Features;
using Tenet.Rpc.Http;
using Tenet.WebConsole;

namespace Tenet.Hosting;

/// <summary>
/// Admits the console's requests for files, which cost memory: one at a time, after the gate has checked the user. A turn lasts until the answer has been
/// sent, so callers that send or read slowly hold the memory of one request together.
/// </summary>
internal static class FilesAtMember
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan TurnMax = TimeSpan.FromMinutes(1);

    /// <summary>One for the process, because members in one process share its memory.</summary>
    private static readonly SemaphoreSlim Turns = new(1);

    public static async ValueTask<EndpointReply> AnswerAsync(IFeatureCollection features, string path, long heapBytes)
    {
        IHttpRequestFeature request = features.GetRequiredFeature<IHttpRequestFeature>();
        IHttpRequestLifetimeFeature lifetime = features.GetRequiredFeature<IHttpRequestLifetimeFeature>();
        await using Stream body = features.GetRequiredFeature<IRequestBodyPipeFeature>().Reader.AsStream(leaveOpen: true);
        CancellationToken gone = lifetime.RequestAborted;
        ConsoleFiles files = ConsoleFiles.ForMember(heapBytes);
        if (files.RefuseLength(request.Headers.ContentLength) is { } tooLarge)
            return ReplyOf(tooLarge);
        if (!await Turns.WaitAsync(WaitMax, gone))
            return ReplyOf(ConsoleReply.Refusal(503, 14, "The member is busy with another file. Try again."));
        Turn turn = new(lifetime);
        ConsoleReply reply;
        try
        {
            await using BufferWriterStream answer = new(turn.Answer);
            reply = await files.AnswerAsync(path, request.QueryString, body, answer, gone);
        }
        catch
        {
            turn.Dispose();
            throw;
        }

        if (reply.Status == 200)
            return ReplyOf(reply) with { Pooled = turn.Answer, Held = turn };
        turn.Dispose();
        return ReplyOf(reply);
    }

    private static EndpointReply ReplyOf(ConsoleReply reply) => new(reply.Status, reply.ContentType, reply.Body) { Headers = ConsoleSite.Headers };

    /// <summary>Aborts a request that takes too long.</summary>
    private sealed class Turn : IDisposable
    {
        private readonly CancellationTokenSource _deadline = new(TurnMax);
        private readonly CancellationTokenRegistration _abort;

        public Turn(IHttpRequestLifetimeFeature lifetime) => _abort = _deadline.Token.Register(lifetime.Abort);

        /// <summary>In pieces, because an array that grows would need three times the memory.</summary>
        public PooledBody Answer { get; } = new();

        public void Dispose()
        {
            // This waits for an abort that has begun, so that it cannot hit the next request of the connection.
            _abort.Dispose();
            _deadline.Dispose();
            Answer.Dispose();
            Turns.Release();
        }
    }
}
