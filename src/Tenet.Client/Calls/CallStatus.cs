using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Authentication;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Framing;

namespace Tenet.Client.Calls;

/// <summary>Converts a response, or the failure to get one, into a gRPC status. Texts are the same as in Go's implementation.</summary>
/// <remarks>
/// Only a status that arrives as grpc-status can be a refusal. An HTTP status or a reset may come from a load balancer that has passed the request on
/// (RFC 9113, 8.7). So they get a code that leaves a write in doubt, also where gRPC's tables have UNKNOWN or a refusal's code. The code carries that
/// to every caller, also through a gRPC proxy.
/// </remarks>
internal static class CallStatus
{
    /// <summary>The text for a call of a disposed client.</summary>
    public const string Closing = "grpc: the client connection is closing";

    /// <summary>How the text for an answer that is not gRPC begins.</summary>
    public const string UnexpectedHttp = "unexpected HTTP status code received from server";

    /// <summary>HTTP/2's CANCEL.</summary>
    private const long Cancel = 8;

    /// <summary>HTTP/2's ENHANCE_YOUR_CALM.</summary>
    private const long EnhanceYourCalm = 11;

    /// <summary>
    /// Creates the exception for a call that exceeded its deadline. If no endpoint could take it, it contains the reason.
    /// </summary>
    public static CallException DeadlineExceeded(Exception? inner = null) => new(
        StatusCode.DeadlineExceeded,
        inner is CallException { Code: not StatusCode.DeadlineExceeded } unreached ? $"{EtcdErrors.ContextDeadlineExceeded.Message}: {unreached.Message}" : EtcdErrors.ContextDeadlineExceeded.Message,
        inner);

    /// <summary>Throws as soon as the headers show that a response is not gRPC. The request is null for a stream.</summary>
    public static void CheckHead(HttpResponseMessage response, string path, object? request)
    {
        string type = response.Content.Headers.NonValidated.TryGetValues("content-type", out HeaderStringValues values) ? values.ToString() : "";
        if (response.StatusCode == HttpStatusCode.OK && CallContentType.TryAccept(type, out _))
            return;
        // A refusal may consist of headers only, with a gRPC status that says more than HTTP's.
        if (TryRead(response.Headers, out CallException? refusal) && refusal is not null)
            throw refusal;
        string reason = type.Length == 0 ? "malformed header: missing HTTP content-type" : $"transport: received unexpected content-type {GoText.Quote(type)}";
        throw new CallException(FromHttp(response.StatusCode, RepeatableMethods.Writes(path, request)), string.Create(
            CultureInfo.InvariantCulture, $"{UnexpectedHttp}: {(int)response.StatusCode} ({response.ReasonPhrase ?? response.StatusCode.ToString()}); {reason}"));
    }

    /// <summary>Gets the status at the end of the body; null for OK.</summary>
    public static CallException? AtEnd(HttpResponseMessage response) =>
        TryRead(response.TrailingHeaders, out CallException? status) || TryRead(response.Headers, out status)
            ? status
            : WithoutTrailers();

    /// <summary>The status of a response that ended after its body.</summary>
    public static CallException WithoutTrailers() => new(StatusCode.Internal, "server closed the stream without sending trailers");

    /// <summary>The status of a response that ended with OK, but without a whole message.</summary>
    public static CallException UnexpectedEnd() => new(StatusCode.Internal, "unexpected EOF");

    /// <summary>The status of a unary call with more than one response.</summary>
    public static CallException SecondResponse() => new(StatusCode.Internal, "cardinality violation: more than one response");

    /// <summary>Converts a failure of the transport. The caller must handle cancellation before.</summary>
    /// <param name="failure">The failure.</param>
    /// <param name="wasSent">True if a part of the request may have been sent.</param>
    /// <param name="advice">What the user should check if the server closes connections without a reason.</param>
    /// <param name="diagnose">Says what a failure to connect means, from its stage and its reason.</param>
    public static CallException FromFailure(Exception failure, bool wasSent, string advice, Func<ConnectionStage, string, ConnectionFault>? diagnose = null)
    {
        if (DialFailureOf(failure) is { } dial)
            return NotConnected($"transport: Error while dialing: {dial.Message}", failure, diagnose?.Invoke(ConnectionStage.Dialing, dial.Message));
        if (failure is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError or HttpRequestError.VersionNegotiationError }
            or HttpRequestException { InnerException: AuthenticationException } or AuthenticationException)
            return NotConnected($"transport: authentication handshake failed: {FailureText.Of(failure)}", failure, diagnose?.Invoke(ConnectionStage.Handshake, FailureText.Of(failure)));
        if (failure is OperationCanceledException { InnerException: TimeoutException })
            return NotConnected("transport: authentication handshake failed: context deadline exceeded", failure, diagnose?.Invoke(ConnectionStage.Handshake, FailureText.TimedOut));
        HttpProtocolException? protocol = ProtocolErrorOf(failure);
        if (protocol is not null && EndsConnection(protocol))
        {
            return new CallException(
                StatusCode.Unavailable,
                $"closing transport due to: connection error: desc = \"error reading from server: EOF\", received prior goaway: code: {ResetName(protocol.ErrorCode)}",
                failure);
        }

        if (protocol is not null && FromReset(protocol.ErrorCode) is { } code)
        {
            string hint = code is StatusCode.Unavailable or StatusCode.Internal ? "; if the member has cut off its answer, its log says why" : "";
            return new CallException(code, $"stream terminated by RST_STREAM with error code: {ResetName(protocol.ErrorCode)}{hint}", failure);
        }

        string reason = FailureText.Of(failure);
        string why = reason.Contains("tls:", StringComparison.Ordinal) || failure.GetBaseException() is TimeoutException ? reason : reason + advice;
        return wasSent
            ? new CallException(StatusCode.Unavailable, $"error reading from server: {why}", failure)
            : NotConnected($"error reading server preface: {why}", failure, diagnose?.Invoke(ConnectionStage.Greeting, reason));
    }

    /// <summary>True if the server has reset the stream with CANCEL.</summary>
    public static bool IsCancelledByServer(Exception failure) => ProtocolErrorOf(failure) is { ErrorCode: Cancel };

    /// <summary>True if the server closed the connection because it received too many pings.</summary>
    public static bool IsTooManyPings(CallException end)
    {
        for (Exception? cause = end.InnerException; cause is not null; cause = cause.InnerException)
        {
            if (cause is HttpProtocolException { ErrorCode: EnhanceYourCalm } protocol)
                return EndsConnection(protocol);
        }

        return false;
    }

    /// <summary>
    /// True if the whole connection ended, which says nothing about the call. Only the text distinguishes that from the end of a stream.
    /// </summary>
    private static bool EndsConnection(HttpProtocolException failure) => failure.Message.Contains("connection", StringComparison.Ordinal);

    /// <summary>HttpClient wraps it twice if its own timeout has fired too.</summary>
    private static DialException? DialFailureOf(Exception? failure) => failure is null ? null : failure as DialException ?? DialFailureOf(failure.InnerException);

    private static HttpProtocolException? ProtocolErrorOf(Exception failure) => failure as HttpProtocolException ?? failure.InnerException as HttpProtocolException;

    private static CallException NotConnected(string description, Exception failure, ConnectionFault? fault) =>
        new(StatusCode.Unavailable, $"connection error: desc = {GoText.Quote(description)}", failure) { NeverSent = true, Fault = fault };

    private static bool TryRead(HttpHeaders headers, out CallException? status)
    {
        status = null;
        HttpHeadersNonValidated raw = headers.NonValidated;
        if (!raw.TryGetValues("grpc-status", out HeaderStringValues codes))
            return false;
        string code = codes.ToString();
        if (code == "0")
            return true;
        string message = raw.TryGetValues("grpc-message", out HeaderStringValues texts) ? StatusText.Decode(texts.ToString()) : "";
        bool known = int.TryParse(code, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number is > 0 and <= (int)StatusCode.Unauthenticated;
        status = new CallException(known ? (StatusCode)number : StatusCode.Internal, message);
        return true;
    }

    /// <summary>A read learns that its path is forbidden or missing. A write does not, because a gateway can forbid the answer after a member has applied it.</summary>
    private static StatusCode FromHttp(HttpStatusCode status, bool writes) => status switch
    {
        HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError => StatusCode.Unavailable,
        _ when writes => StatusCode.Internal,
        HttpStatusCode.Unauthorized => StatusCode.Unauthenticated,
        HttpStatusCode.Forbidden => StatusCode.PermissionDenied,
        HttpStatusCode.NotFound => StatusCode.Unimplemented,
        _ => StatusCode.Internal,
    };

    /// <summary>
    /// Gets the status for a stream that was reset with an HTTP/2 error code; null for a connection that was closed normally.
    /// </summary>
    private static StatusCode? FromReset(long code) => code switch
    {
        0 => null,
        7 => StatusCode.Unavailable,
        Cancel => StatusCode.Cancelled,
        _ => StatusCode.Internal,
    };

    private static string ResetName(long code) => code switch
    {
        0 => "NO_ERROR",
        1 => "PROTOCOL_ERROR",
        2 => "INTERNAL_ERROR",
        3 => "FLOW_CONTROL_ERROR",
        5 => "STREAM_CLOSED",
        7 => "REFUSED_STREAM",
        Cancel => "CANCEL",
        EnhanceYourCalm => "ENHANCE_YOUR_CALM",
        12 => "INADEQUATE_SECURITY",
        _ => code.ToString(CultureInfo.InvariantCulture),
    };
}
