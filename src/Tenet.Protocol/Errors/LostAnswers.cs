namespace Tenet.Protocol.Errors;

/// <summary>What a call has done by the time that it fails.</summary>
internal enum CallEffect
{
    /// <summary>Nothing that is known.</summary>
    None,

    /// <summary>A member has executed the request. Only the answer says whether it has changed keys.</summary>
    Executed,

    /// <summary>It has changed keys.</summary>
    Written,
}

/// <summary>
/// Words every failure that follows a write. The code is INTERNAL, as for an answer that is cut off: no client takes it for a refusal, and none repeats
/// a write after it.
/// </summary>
internal static class LostAnswers
{
    private const string Words = " was carried out, but its answer is lost: ";
    private const string Prefix = "etcdserver: ";

    /// <summary>True if a status says that its request was carried out.</summary>
    public static bool IsOne(StatusCode code, string message) => code == StatusCode.Internal && message.Contains(Words, StringComparison.Ordinal);

    /// <summary>The error for the caller. A deadline or a cancellation stays as it is, because the caller's own timer gives the same.</summary>
    public static EtcdError After(this EtcdError failure, CallEffect effect)
    {
        if (effect == CallEffect.None || failure.Code is StatusCode.DeadlineExceeded or StatusCode.Cancelled || IsOne(failure.Code, failure.Message))
            return failure;
        string cause = failure.Message.StartsWith(Prefix, StringComparison.Ordinal) ? failure.Message[Prefix.Length..] : failure.Message;
        return effect == CallEffect.Written ? LimitErrors.WriteAnswerLost(cause) : LimitErrors.RequestAnswerLost(cause);
    }
}
