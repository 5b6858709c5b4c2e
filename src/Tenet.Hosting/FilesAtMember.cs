using Microsoft.AspNetCore.Http.Features;
using Tenet.Protocol.Errors;
using Tenet.Rpc.Http;
using Tenet.Server;
using Tenet.WebConsole;

namespace Tenet.Hosting;

/// <summary>
/// Admits the console's requests for files, which cost memory: only from signed-in users, and one at a time. A turn lasts until the answer has been
/// sent, so callers that send or read slowly hold the memory of one request together.
/// </summary>
internal static class FilesAtMember
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan TurnMax = TimeSpan.FromMinutes(1);

    /// <summary>One for the process, because members in one process share its memory.</summary>
    private static readonly SemaphoreSlim Turns = new(1);

    public static async ValueTask<EndpointReply> AnswerAsync(Member member, IFeatureCollection features, string path)
    {
        IHttpRequestFeature request = features.GetRequiredFeature<IHttpRequestFeature>();
        IHttpRequestLifetimeFeature lifetime = features.GetRequiredFeature<IHttpRequestLifetimeFeature>();
        await using Stream body = features.GetRequiredFeature<IRequestBodyPipeFeature>().Reader.AsStream(leaveOpen: true);
        CancellationToken gone = lifetime.RequestAborted;
        if (await CheckUserAsync(member, request.Headers.Authorization.ToString(), gone) is { } refusal)
            return ReplyOf(ConsoleReply.Refusal(401, 16, refusal.Message));
        ConsoleFiles files = ConsoleFiles.ForMember(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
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

    private static async ValueTask<EtcdError?> CheckUserAsync(Member member, string token, CancellationToken cancellation)
    {
        if (token.Length == 0)
            return member.AuthenticationIsOn ? EtcdErrors.UserNameIsEmpty : null;
        try
        {
            await member.Engine.Requests.Access.RequireAsync(Tenet.Server.Requests.Right.User, token, null, cancellation);
            return null;
        }
        catch (RefusalException refusal)
        {
            return refusal.Error;
        }
    }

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
