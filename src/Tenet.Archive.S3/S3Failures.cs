using System.Net;
using System.Security.Authentication;
using System.Xml;
using Amazon.Runtime;
using Amazon.S3;
using static Tenet.Archive.WebFailures;

namespace Tenet.Archive;

/// <summary>Finds the cause in an exception of the SDK, and says what to do about it.</summary>
internal static class S3Failures
{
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
                _ => refusal.StatusCode == HttpStatusCode.OK ? FailureKind.Busy : KindOfStatus(refusal.StatusCode),
            };
        }

        return KindOfTransport(failure);
    }

    /// <summary>True if the store has refused temporary credentials as too old. Their source may have new ones.</summary>
    public static bool HasExpired(Exception failure) => Refusal(failure) is { ErrorCode: "ExpiredToken" or "TokenRefreshRequired" };

    public static string Describe(Exception failure)
    {
        if (Find<CredentialsException>(failure) is { } credentials)
            return $"no credentials: {credentials.Message}{(credentials.InnerException is { } cause ? $": {Describe(cause)}" : "")}";
        if (Find<AuthenticationException>(failure) is { } tls)
            return DescribeTls(tls, "AWS_CA_BUNDLE");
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

        return DescribeTransport(failure, "the endpoint or the region");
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
        _ => KindOf(refusal) == FailureKind.Busy ? BusyAdvice : "",
    };

    /// <summary>True for an answer that cannot be read, unless its status is a refusal. The status then says more than the body.</summary>
    private static bool IsSpoilt(Exception failure)
    {
        if (Refusal(failure) is { StatusCode: >= HttpStatusCode.MultipleChoices })
            return false;
        return Find<SpoiltAnswerException>(failure) is not null || Find<XmlException>(failure) is not null || Find<AmazonUnmarshallingException>(failure) is not null;
    }

    private static AmazonServiceException? Refusal(Exception failure) => Find<AmazonServiceException>(failure) is { StatusCode: not default(HttpStatusCode) } found ? found : null;
}
