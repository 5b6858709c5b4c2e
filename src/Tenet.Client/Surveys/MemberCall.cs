using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client.Surveys;

/// <summary>One call of a <see cref="MemberSurvey{TAnswer}"/>. No member and no address can make it throw; only the user's interruption does.</summary>
internal static class MemberCall
{
    public static async Task<MemberReply<T>> TryAsync<T>(Func<Task<T>> call, CancellationToken interruption)
        where T : class
    {
        try
        {
            return new(await call().ConfigureAwait(false), null);
        }
        catch (PlainLoginException plain)
        {
            return new(null, plain) { UrlFault = UrlFault.NoTls };
        }
        catch (CallException failure)
        {
            return new(null, failure);
        }
        catch (FormatException malformed)
        {
            return new(null, new(StatusCode.InvalidArgument, malformed.Message)) { UrlFault = UrlFault.Malformed };
        }
        catch (OperationCanceledException) when (!interruption.IsCancellationRequested)
        {
            return new(null, new(StatusCode.DeadlineExceeded, EtcdErrors.ContextDeadlineExceeded.Message));
        }
    }
}

/// <summary>An answer, or why there is none.</summary>
internal sealed record MemberReply<T>(T? Answer, CallException? Failure)
    where T : class
{
    public UrlFault UrlFault { get; init; }
}

/// <summary>Why an address was not called at all.</summary>
internal enum UrlFault
{
    None,
    Malformed,
    NoTls,
}
