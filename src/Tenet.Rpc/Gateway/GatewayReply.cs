using Tenet.Json;
using Tenet.Protocol.Errors;

namespace Tenet.Rpc.Gateway;

/// <summary>Sends the responses of a gateway call. One writer at a time.</summary>
internal abstract class GatewayReply
{
    private static readonly byte[] LineEnd = "\n"u8.ToArray();

    /// <summary>True if something has been sent already, so that the status can no longer be set.</summary>
    public bool HasStarted { get; protected set; }

    /// <summary>True if only a part of a message has been sent. A failure must then abort the request.</summary>
    public bool IsInMessage { get; protected set; }

    /// <summary>True if <see cref="LineBytes"/> must be set before the first part of a line.</summary>
    public virtual bool NeedsLineLength => false;

    /// <summary>The length of the line that is being sent in parts; null between such lines.</summary>
    public long? LineBytes { get; set; }

    /// <summary>Sends a part of a large message. Its last part goes to <see cref="AnswerAsync"/> or <see cref="SendLineAsync"/>.</summary>
    public abstract ValueTask SendPartAsync(JsonOutput part, CancellationToken cancellation);

    /// <summary>Sends the only response of a call. <paramref name="body"/> is empty afterwards.</summary>
    public abstract ValueTask AnswerAsync(JsonOutput body);

    /// <summary>Sends a refusal instead of an answer.</summary>
    public async ValueTask RefuseAsync(EtcdError error)
    {
        using JsonOutput body = new();
        GatewayErrors.WriteRefusal(body, error);
        await SendRefusalAsync(error, body);
    }

    /// <summary>Sends one line of a stream, and waits until there is space for the next one unless that follows at once.</summary>
    public abstract ValueTask SendLineAsync(JsonOutput line, bool moreFollows, CancellationToken cancellation);

    /// <summary>Ends a stream, with an error line if it failed.</summary>
    public async ValueTask EndStreamAsync(EtcdError? error)
    {
        await DrainAsync();
        if (error is null)
        {
            await BeginStreamAsync(StatusCode.Ok, hasLines: false);
            return;
        }

        await BeginStreamAsync(error.Code, hasLines: true);
        using JsonOutput line = new();
        GatewayErrors.WriteStreamEnd(line, error);
        line.Write(LineEnd);
        await SendLineAsync(line, moreFollows: false, CancellationToken.None);
        await DrainAsync();
    }

    /// <summary>The HTTP status for a gRPC code (docs/spec/api.md, 4.4).</summary>
    public static int StatusOf(StatusCode code) => code switch
    {
        StatusCode.Ok => 200,
        StatusCode.Cancelled => 499,
        StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.OutOfRange => 400,
        StatusCode.DeadlineExceeded => 504,
        StatusCode.NotFound => 404,
        StatusCode.AlreadyExists or StatusCode.Aborted => 409,
        StatusCode.PermissionDenied => 403,
        StatusCode.Unauthenticated => 401,
        StatusCode.ResourceExhausted => 429,
        StatusCode.Unimplemented => 501,
        StatusCode.Unavailable => 503,
        _ => 500,
    };

    protected abstract ValueTask SendRefusalAsync(EtcdError error, JsonOutput body);

    /// <summary>Sends the status of a stream, unless it was sent already.</summary>
    protected abstract ValueTask BeginStreamAsync(StatusCode code, bool hasLines);

    /// <summary>Waits until the last write has been flushed.</summary>
    protected abstract Task DrainAsync();
}
