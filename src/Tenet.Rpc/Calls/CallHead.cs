using Tenet.Protocol.Errors;
using Tenet.Protocol.Framing;
using Tenet.Rpc.Http2;

namespace Tenet.Rpc.Calls;

/// <summary>The parsed request headers of a call. The object is reused if a caller repeats the same headers.</summary>
internal sealed class CallHead
{
    private const string GzipEncoding = "gzip";
    private const int Ok = 200;

    private static readonly ResponseField s_gzip = new("grpc-encoding", GzipEncoding);
    private static readonly ResponseField[] s_plain = [ResponseField.CallContentType];

    private CallHead(RequestHead head, CallServices services)
    {
        Fields = head;
        Path = head.Path ?? "";
        if (RefuseFields(head, out int status) is { } refusal)
        {
            Refusal = refusal;
            HttpStatus = status;
        }
        else if (services.Handlers.TryGet(Path, out CallHandler? handler))
        {
            Handler = handler;
        }
        else
        {
            Refusal = services.Handlers.RefusalFor(Path);
        }
    }

    public RequestHead Fields { get; }

    public string Path { get; }

    /// <summary>Answers the call; null if it is refused.</summary>
    public CallHandler? Handler { get; }

    /// <summary>The reason why there is no handler.</summary>
    public EtcdError? Refusal { get; }

    /// <summary>The HTTP status of a refusal.</summary>
    public int HttpStatus { get; } = Ok;

    /// <summary>The caller's timeout; null if it has set none.</summary>
    public TimeSpan? Timeout { get; private set; }

    /// <summary>Whether requests may be compressed, and responses are.</summary>
    public bool IsGzip { get; private set; }

    /// <summary>The response headers.</summary>
    public ResponseField[] Answer { get; private set; } = s_plain;

    /// <summary>Parses the headers of a request, or returns the cached result.</summary>
    public static CallHead Of(RequestHead head, CallServices services) => (CallHead)(head.Meaning ??= new CallHead(head, services));

    private EtcdError? RefuseFields(RequestHead head, out int status)
    {
        status = 400;
        int hosts = 0;
        foreach (HeaderField field in head.Fields)
            hosts += field.Name == "host" ? 1 : 0;
        if (hosts > 1)
            return Refusals.Hosts(head.Authority is null ? 0 : 1, hosts);

        status = 415;
        string? contentType = head.Find("content-type");
        if (!CallContentType.TryAccept(contentType, out string answered))
            return Refusals.ContentType(contentType);
        if (answered != CallContentType.Plain)
            Answer = [new ResponseField("content-type", answered)];

        status = 400;
        if (head.Find("grpc-timeout") is { } timeout)
        {
            if (!CallTimeout.TryParse(timeout, out TimeSpan parsed, out string reason))
                return Refusals.Timeout(reason);
            Timeout = parsed;
        }

        foreach (HeaderField field in head.Fields)
        {
            if (BinaryHeader.IsBinary(field.Name) && !BinaryHeader.TryDecode(field.Value, out _))
                return Refusals.BinaryMetadata(field.Name, field.Value, BinaryHeader.FirstIllegalByte(field.Value));
        }

        status = 405;
        if (head.Method != "POST")
            return Refusals.HttpMethod(head.Method ?? "");

        status = Ok;
        if (head.Find("grpc-encoding") is { Length: > 0 } encoding && encoding != "identity")
        {
            if (encoding != GzipEncoding)
            {
                Answer = [.. Answer, new ResponseField("grpc-accept-encoding", GzipEncoding)];
                return Refusals.UnknownEncoding(encoding);
            }

            IsGzip = true;
            Answer = [.. Answer, s_gzip];
        }

        return Timeout <= TimeSpan.FromMicroseconds(1) ? Refusals.DeadlineExceeded : null;
    }
}
