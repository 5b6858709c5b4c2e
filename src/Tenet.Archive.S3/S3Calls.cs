namespace Tenet.Archive;

/// <summary>Makes calls of the SDK, and understands its many kinds of exceptions.</summary>
internal sealed class S3Calls(StoreLimits limits, StoreCredentials credentials) : StoreCalls(limits)
{
    protected override FailureKind KindOf(Exception failure) => S3Failures.KindOf(failure);

    protected override void BeforeRetry(Exception failure)
    {
        if (S3Failures.HasExpired(failure))
            credentials.Forget();
    }

    protected override string Describe(Exception failure)
    {
        Exception cause = failure is TimeoutException && credentials.IsLate ? new CredentialsException("their source does not answer", failure) : failure;
        return credentials.Hide(S3Failures.Describe(cause));
    }
}
