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
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan TurnMax = TimeSpan.FromMinutes(1);

    /// <summary>One for the process, because members in one process share its memory.</summary>
    private static readonly SemaphoreSlim Turns = new(1);

    public static async ValueTask<EndpointReply> AnswerAsync(Member member, IFeatureCollection features, string path)
    {
        IHttpRequestFeature request = features.GetRequiredFeature<IHttpRequestFeature>();
        IHttpRequestLifetimeFeature lifetime = features.GetRequiredFeature<IHttpRequestLifetimeFeature>();
        if (await RefuseAsync(member, request.Headers.Authorization.ToString(), lifetime.RequestAborted) is { } refusal)
            return ReplyOf(ConsoleReply.Refusal(401, 16, refusal.Message));
        if (!await Turns.WaitAsync(WaitMax, lifetime.RequestAborted))
            return ReplyOf(ConsoleReply.Refusal(503, 14, "The member is busy with another file. Try again."));
        Turn turn = new(lifetime);
        try
        {
            await using Stream body = features.GetRequiredFeature<IRequestBodyPipeFeature>().Reader.AsStream(leaveOpen: true);
            return ReplyOf(await ConsoleFiles.ForMember.AnswerAsync(path, request.QueryString, body, lifetime.RequestAborted)) with { Held = turn };
        }
        catch
        {
            turn.Dispose();
            throw;
        }
    }

    private static EndpointReply ReplyOf(ConsoleReply reply) => new(reply.Status, reply.ContentType, reply.Body) { Headers = ConsoleSite.Headers };

    private static async ValueTask<EtcdError?> RefuseAsync(Member member, string token, CancellationToken cancellation)
    {
        if (token.Length == 0)
            return member.AuthenticationIsOn ? EtcdErrors.UserNameIsEmpty : null;
        try
        {
            await member.Engine.Requests.Access.IdentifyAsync(token, cancellation);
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

        public void Dispose()
        {
            // This waits for an abort that has begun, so that it cannot hit the next request of the connection.
            _abort.Dispose();
            _deadline.Dispose();
            Turns.Release();
        }
    }
}
