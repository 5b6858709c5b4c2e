using System.Net;
using System.Security.Authentication;
using static Tenet.Archive.WebFailures;

namespace Tenet.Archive;

/// <summary>The Blob service or a token service has answered with an error.</summary>
/// <param name="status">The HTTP status.</param>
/// <param name="code">The service's name of the error; null if the answer has none, and so is not the service's.</param>
/// <param name="message">Its text.</param>
internal sealed class AzureRefusalException(HttpStatusCode status, string? code, string message) : Exception(message)
{
    public HttpStatusCode Status => status;

    public string? Code => code;

    /// <summary>The answer's Date.</summary>
    public DateTimeOffset? ServerTime { get; init; }

    /// <summary>True if a token was refused, and the next attempt gets a new one.</summary>
    public bool IsRenewable { get; init; }

    /// <summary>True if a service says with another status than usual that it is not ready.</summary>
    public bool IsPassing { get; init; }

    /// <summary>A missing container has the same status, and so has a proxy's error page.</summary>
    public bool IsMissingBlob => status == HttpStatusCode.NotFound && code == "BlobNotFound";

    public bool IsImmutable => code is "BlobImmutableDueToPolicy" or "BlobImmutableDueToLegalHold";
}

/// <summary>Finds the cause of a failed call to Azure, and says what to do about it.</summary>
internal static class AzureFailures
{
    /// <summary>Azure refuses a signature whose time differs by more from its own.</summary>
    private static readonly TimeSpan SkewMax = TimeSpan.FromMinutes(15);

    public static FailureKind KindOf(Exception failure)
    {
        if (Find<SpoiltAnswerException>(failure) is not null)
            return FailureKind.Broken;
        return Find<AzureRefusalException>(failure) switch
        {
            null => KindOfTransport(failure),
            { IsRenewable: true } => FailureKind.Broken,
            { IsPassing: true } => FailureKind.Busy,
            var refusal => KindOfStatus(refusal.Status),
        };
    }

    /// <param name="failure">The failure.</param>
    /// <param name="credential">What has signed the request; null if it was one for a token.</param>
    public static string Describe(Exception failure, AzureCredential? credential)
    {
        if (Find<CredentialsException>(failure) is { } credentials)
            return credentials.InnerException is { } cause ? $"{credentials.Message}: {Describe(cause, credential: null)}" : credentials.Message;
        if (Find<AuthenticationException>(failure) is { } tls)
            return DescribeTls(tls, "SSL_CERT_FILE");
        if (Find<SpoiltAnswerException>(failure) is { } spoilt)
            return $"the server's answer is spoilt: {spoilt.Message}. Check the endpoint, and any proxy before it";
        if (Find<AzureRefusalException>(failure) is not { } refusal)
            return DescribeTransport(failure, credential is null ? "its address" : "the account's name or the endpoint");
        if (refusal.Status == HttpStatusCode.Forbidden && credential is SharedAccess { WhenExpired: { } expired })
            return expired;
        if (refusal.Code is null && KindOfStatus(refusal.Status) == FailureKind.Busy)
            return $"the server answers {(int)refusal.Status} {refusal.Status}{BusyAdvice}";
        if (refusal.Code is null)
            return $"the server answers {(int)refusal.Status} {refusal.Status}, without an error of Azure. Check the endpoint, and any proxy before it";
        string text = Line(refusal.Message) is { Length: > 0 } line ? $": {line}" : "";
        return $"the server answers {(int)refusal.Status} {Line(refusal.Code)}{text}{(credential is null ? "" : Advice(refusal, credential))}";
    }

    private static string Advice(AzureRefusalException refusal, AzureCredential credential) => refusal.Code switch
    {
        "ContainerNotFound" => ". Create the container, or correct its name",
        "BlobNotFound" or "InvalidUri" => ". The endpoint must be that of the account, without the container",
        "AuthenticationFailed" when (refusal.ServerTime - DateTimeOffset.UtcNow)?.Duration() > SkewMax && credential is SharedKey => ". Set the clock of this machine",
        "AuthenticationFailed" or "InvalidAuthenticationInfo" => $". {credential.WhenUnknown}",
        "AuthorizationPermissionMismatch" or "AuthorizationResourceTypeMismatch" or "AuthorizationServiceMismatch" => $". {credential.WhenForbidden}",
        "AuthorizationFailure" or "AuthorizationSourceIPMismatch" => $". Check that the account's network rules let this machine in. {credential.WhenUnknown}",
        "KeyBasedAuthenticationNotPermitted" => ". The account allows no keys: use a managed identity or a workload identity",
        "BlobArchived" => ". Rehydrate the blob, and keep the archive out of Azure's archive tier",
        "InvalidBlockList" => ". Another member may have written the same name",
        _ => KindOfStatus(refusal.Status) == FailureKind.Busy ? BusyAdvice : "",
    };
}
