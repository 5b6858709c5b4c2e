using System.Net.WebSockets;
using Tenet.Json;
using Tenet.Protocol.Errors;

namespace Tenet.Rpc.Gateway;

/// <summary>Sends responses over a WebSocket, one message for each line. There is no status except the one in the text of an error.</summary>
internal sealed class WebSocketReply(WebSocket socket) : GatewayReply
{
    private Task _sending = Task.CompletedTask;

    public override ValueTask AnswerAsync(JsonOutput body) => SendLineAsync(body, moreFollows: false, CancellationToken.None);

    public override ValueTask SendPartAsync(JsonOutput part, CancellationToken cancellation) => SendAsync(part, isLast: false, cancellation);

    public override ValueTask SendLineAsync(JsonOutput line, bool moreFollows, CancellationToken cancellation) => SendAsync(line, isLast: true, cancellation);

    /// <summary>Sends the close frame after the last message.</summary>
    public async Task CloseAsync()
    {
        await _sending;
        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, CancellationToken.None);
    }

    protected override ValueTask SendRefusalAsync(EtcdError error, JsonOutput body) => AnswerAsync(body);

    protected override ValueTask BeginStreamAsync(StatusCode code, bool hasLines) => ValueTask.CompletedTask;

    protected override Task DrainAsync() => _sending;

    private async ValueTask SendAsync(JsonOutput output, bool isLast, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        HasStarted = true;
        await _sending;
        ReadOnlyMemory<byte> text = output.ToArray();
        // Empties it for the next part.
        output.Dispose();
        if (isLast && text.Span is [.., (byte)'\n'])
            text = text[..^1];
        IsInMessage = !isLast;
        // The wait may be cancelled, but not the send: a partly sent frame must arrive complete.
        _sending = socket.SendAsync(text, WebSocketMessageType.Text, endOfMessage: isLast, CancellationToken.None).AsTask();
        await _sending.WaitAsync(cancellation);
    }
}
