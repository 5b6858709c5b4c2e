using Microsoft.AspNetCore.Http.Features;
using Tenet.Client.Calls;
using Tenet.Rpc.Gateway;
using Tenet.Rpc.Http;
using Tenet.WebConsole;

namespace Tenet.Hosting;

/// <summary>Runs the console's requests about the past in the member, after the gate has checked the user.</summary>
internal static class UndoAtMember
{
    public static EndpointReply Answer(IFeatureCollection features, string path, ConsoleUndo undo)
    {
        if (undo.RefuseLength(features.GetRequiredFeature<IHttpRequestFeature>().Headers.ContentLength) is { } refusal)
            return new(refusal.Status, refusal.ContentType, refusal.Body) { Headers = ConsoleSite.Headers };
        return new(200, "application/json", default) { Headers = ConsoleSite.Headers, Streamed = StreamAsync };

        async Task StreamAsync(PageCalls calls, Stream answer)
        {
            using CancellationTokenSource ended = CancellationTokenSource.CreateLinkedTokenSource(features.GetRequiredFeature<IHttpRequestLifetimeFeature>().RequestAborted, calls.Stopping);
            await using Stream body = features.GetRequiredFeature<IRequestBodyPipeFeature>().Reader.AsStream(leaveOpen: true);
            await undo.AnswerAsync(path, body, answer, new PageInvoker(calls), CallOptions.None, ended.Token);
        }
    }
}
