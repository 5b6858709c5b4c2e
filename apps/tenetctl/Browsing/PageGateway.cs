using System.Net;
using Google.Protobuf.Reflection;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Ctl.Connection;
using Tenet.Json;
using Tenet.Protocol.Errors;
using Tenet.WebConsole;

namespace Tenet.Ctl.Browsing;

/// <summary>Answers the page's calls as a member's JSON gateway would, by way of gRPC. The cluster needs no gateway of its own.</summary>
internal static class PageGateway
{
    /// <summary>Only a write shows that the page has gone, so a silent stream gets an empty line this often.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(10);

    /// <param name="context">The request.</param>
    /// <param name="path">Its path, from the page's root on.</param>
    /// <param name="cluster">The cluster, as the page's user.</param>
    /// <param name="cancellation">Fires when the command ends.</param>
    /// <returns>The reply that is still to be sent; null after a stream.</returns>
    public static async Task<ConsoleReply?> AnswerAsync(HttpListenerContext context, string path, ClusterCalls cluster, CancellationToken cancellation)
    {
        if (context.Request.HttpMethod != "POST" || !GatewayBindings.ByPath.TryGetValue(ConsoleSite.CallOf(path, out string member), out string? name))
            return ConsoleReply.Text(404, "404 page not found");
        MethodDescriptor method = GatewayBindings.Methods[name];
        try
        {
            if (await PageJson.ReadRequestsAsync(context.Request, MessageShape.Of(method.InputType), cluster.SendBytesMax, cancellation) is not { } requests)
                return ConsoleReply.Refusal(413, (int)StatusCode.ResourceExhausted, "The request is too large. Send less at once, or raise --max-request-bytes of tenetctl.");
            if (member.Length > 0)
                cluster = await cluster.AtMemberAsync(member, cancellation);
            if (method.IsServerStreaming)
                return await StreamAsync(context.Response, method, requests, cluster, cancellation);
            byte[] response = await cluster.UnaryAsync(method, requests[0], cancellation);
            return new ConsoleReply(200, "application/json", PageJson.Write(response, MessageShape.Of(method.OutputType), isLine: false), IsGzip: false);
        }
        catch (JsonRefusedException refusal)
        {
            return ConsoleReply.Refusal(400, (int)StatusCode.InvalidArgument, refusal.Message);
        }
        catch (CallException failure)
        {
            return Refusal(failure, isRead: ConsoleSite.IsRead(ConsoleSite.CallOf(path, out _)));
        }
    }

    private static async Task<ConsoleReply?> StreamAsync(
        HttpListenerResponse response, MethodDescriptor method, List<byte[]> requests, ClusterCalls cluster, CancellationToken cancellation)
    {
        using CancellationTokenSource ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await using IAsyncEnumerator<byte[]> messages = cluster.StreamAsync(method, requests, ended.Token).GetAsyncEnumerator(ended.Token);
        bool hasMessage = await messages.MoveNextAsync();
        response.ContentType = "application/json";
        response.SendChunked = true;
        Task<bool> next = Task.FromResult(hasMessage);
        try
        {
            while (await WaitAsync(next, response))
            {
                await SendAsync(response, PageJson.Write(messages.Current, MessageShape.Of(method.OutputType), isLine: true));
                next = messages.MoveNextAsync().AsTask();
            }
        }
        catch (CallException failure)
        {
            await SendAsync(response, (byte[])[.. "{\"error\":"u8, .. Refusal(failure, isRead: true).Body.Span, .. "}\n"u8]);
        }
        finally
        {
            // The enumerator must be at rest before it is disposed.
            await ended.CancelAsync();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        response.Close();
        return null;
    }

    private static async Task<bool> WaitAsync(Task<bool> next, HttpListenerResponse response)
    {
        while (true)
        {
            try
            {
                return await next.WaitAsync(SilenceMax);
            }
            catch (TimeoutException)
            {
                await SendAsync(response, "\n"u8.ToArray());
            }
        }
    }

    private static async Task SendAsync(HttpListenerResponse response, byte[] line)
    {
        await response.OutputStream.WriteAsync(line);
        await response.OutputStream.FlushAsync();
    }

    private static ConsoleReply Refusal(CallException failure, bool isRead)
    {
        string cause = ConnectionFailure.Text(failure);
        return failure switch
        {
            _ when LostAnswers.IsOne(failure.Code, failure.Message) => ConsoleReply.Refusal(500, (int)failure.Code, failure.Message),
            OutcomeUnknownException when !isRead =>
                ConsoleReply.Refusal(503, (int)StatusCode.Unavailable, $"The cluster has not answered, and the request may have been carried out: {cause}"),
            OutcomeUnknownException or UnavailableException when !failure.Message.StartsWith("etcdserver: ", StringComparison.Ordinal) =>
                ConsoleReply.Refusal(503, (int)StatusCode.Unavailable, $"The cluster cannot be reached: {cause}"),
            _ => ConsoleReply.Refusal(400, (int)failure.Code, failure.Message),
        };
    }
}
