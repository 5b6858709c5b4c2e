using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Xml;
using Amazon.Runtime;
using Amazon.S3;
using Tenet.Foundation.Net;

namespace Tenet.Archive;

/// <summary>Whether another attempt may help.</summary>
internal enum FailureKind
{
    /// <summary>It would fail the same way.</summary>
    Lasting,

    /// <summary>Nothing has moved for the time limit.</summary>
    Silent,

    /// <summary>The connection was refused or lost, or the request or its answer was spoilt on the way.</summary>
    Broken,

    /// <summary>The store asks to come back later.</summary>
    Busy,
}

/// <summary>The store has reported success, but its answer lacks what the request was for.</summary>
internal sealed class SpoiltAnswerException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>Finds the cause in an exception of the SDK, and says what to do about it.</summary>
internal static class S3Failures
{
    private const int MessageCharsMax = 600;

    private static string ProxyAdvice => WebProxies.OfProcess.IsEmpty ? "" : ". A web proxy is set: check its URL and password, or add the store to NO_PROXY";

    public static FailureKind KindOf(Exception failure)
    {
        if (Find<AuthenticationException>(failure) is not null)
            return FailureKind.Lasting;
        if (IsSpoilt(failure) || HasExpired(failure))
            return FailureKind.Broken;
        if (Refusal(failure) is { } refusal)
        {
            return refusal switch
            {
                // The SDK has taken the store's time from the refusal, and signs the next request with it.
                { ErrorCode: "RequestTimeTooSkewed" or "RequestTimeout" or "BadDigest" or "IncompleteBody" or "IDPCommunicationError" } => FailureKind.Broken,
                { ErrorCode: "SlowDown" or "Throttling" or "InternalError" or "OperationAborted" } => FailureKind.Busy,

                // An error can follow a status of 200, which was sent before the work was done.
                _ => (int)refusal.StatusCode is 200 or 408 or 429 or 500 or 502 or 503 or 504 ? FailureKind.Busy : FailureKind.Lasting,
            };
        }

        if (Find<TimeoutException>(failure) is not null)
            return FailureKind.Silent;
        return Find<HttpRequestException>(failure) is not null || Find<SocketException>(failure) is not null
            || Find<IOException>(failure) is not (null or FileNotFoundException or DirectoryNotFoundException)
            ? FailureKind.Broken
            : FailureKind.Lasting;
    }

    /// <summary>True if the store has refused temporary credentials as too old. Their source may have new ones.</summary>
    public static bool HasExpired(Exception failure) => Refusal(failure) is { ErrorCode: "ExpiredToken" or "TokenRefreshRequired" };

    public static string Describe(Exception failure)
    {
        if (Find<CredentialsException>(failure) is { } credentials)
            return $"no credentials: {credentials.Message}{(credentials.InnerException is { } cause ? $": {Describe(cause)}" : "")}";
        if (Find<AuthenticationException>(failure) is { } tls)
        {
            return $"TLS failed: {Innermost(tls)}. The endpoint must speak TLS and have a certificate for its name; "
                + "if a private authority has signed that, name the authority's file in AWS_CA_BUNDLE";
        }

        if (IsSpoilt(failure))
            return $"the server's answer is spoilt: {Find<SpoiltAnswerException>(failure)?.Message ?? "it is not the XML of S3"}. Check the endpoint, and any proxy before it";
        if (Refusal(failure) is { } refusal)
        {
            // When the SDK finds no message in an answer it quotes all of it, and there may be credentials in it.
            bool quotes = refusal is AmazonUnmarshallingException || refusal.Message.StartsWith("Error making request", StringComparison.Ordinal);
            if (string.IsNullOrEmpty(refusal.ErrorCode) || (quotes && refusal.ErrorCode == refusal.StatusCode.ToString()))
                return $"the server answers {(int)refusal.StatusCode} {refusal.StatusCode}, without an error of S3. Check the endpoint, and any proxy before it";
            return $"the server answers {(int)refusal.StatusCode} {refusal.ErrorCode}{(quotes ? "" : $": {Line(refusal.Message)}")}{Advice(refusal)}";
        }

        if (Find<TimeoutException>(failure) is { } silent)
            return $"{Line(silent.Message)}. Check the server and the network{ProxyAdvice}";
        if (Find<HttpRequestException>(failure) is { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError } unreachable)
            return $"no connection: {Line(unreachable.Message)}. Check the endpoint or the region, and that the server runs{ProxyAdvice}";
        if (Find<HttpRequestException>(failure) is { HttpRequestError: HttpRequestError.ProxyTunnelError } tunnel)
            return $"the web proxy opens no tunnel ({tunnel.StatusCode?.ToString() ?? Innermost(tunnel)}){ProxyAdvice}";
        return KindOf(failure) == FailureKind.Broken ? $"the connection failed: {Innermost(failure)}" : Innermost(failure);
    }

    private static string Advice(AmazonServiceException refusal) => refusal switch
    {
        { ErrorCode: "NoSuchBucket" } => ". The bucket does not exist: create it, or correct its name",
        { ErrorCode: "InvalidAccessKeyId" or "SignatureDoesNotMatch" or "InvalidToken" or "InvalidClientTokenId" } => ". Check the access key and its secret",
        { ErrorCode: "ExpiredToken" or "ExpiredTokenException" } => ". Renew the token",
        { ErrorCode: "PermanentRedirect" or "AuthorizationHeaderMalformed" or "IllegalLocationConstraintException" } => ". Set AWS_REGION to the region of the bucket",
        { ErrorCode: "RequestTimeTooSkewed" } => ". Set the clock of this machine",
        { ErrorCode: "InvalidObjectState" } => ". Bring the object back to a storage class that can be read",
        AmazonS3Exception { ErrorCode: "AccessDenied" } => ". An archive needs s3:ListBucket and s3:GetObject, and its writer s3:PutObject, s3:DeleteObject and s3:AbortMultipartUpload",
        { ErrorCode: "AccessDenied" or "InvalidIdentityToken" } => ". Check whom the role trusts",
        _ => KindOf(refusal) == FailureKind.Busy ? ". The server is busy or failing: try again later" : "",
    };

    /// <summary>True for an answer that cannot be read, unless its status is a refusal. The status then says more than the body.</summary>
    private static bool IsSpoilt(Exception failure)
    {
        if (Refusal(failure) is { StatusCode: >= HttpStatusCode.MultipleChoices })
            return false;
        return Find<SpoiltAnswerException>(failure) is not null || Find<XmlException>(failure) is not null || Find<AmazonUnmarshallingException>(failure) is not null;
    }

    private static AmazonServiceException? Refusal(Exception failure) => Find<AmazonServiceException>(failure) is { StatusCode: not default(HttpStatusCode) } found ? found : null;

    private static T? Find<T>(Exception? failure)
        where T : Exception => failure is null ? null : failure as T ?? Find<T>(failure.InnerException);

    private static string Innermost(Exception failure) => Line(failure.GetBaseException().Message);

    private static string Line(string message)
    {
        string line = string.Join(' ', message.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)).TrimEnd('.');

        // Cut between words: a part of a secret would not be recognized and hidden.
        return line.Length <= MessageCharsMax ? line : line[..Math.Max(0, line.LastIndexOf(' ', MessageCharsMax))] + " …";
    }
}
