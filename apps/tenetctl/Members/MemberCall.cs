using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Protocol.Errors;

namespace Tenet.Ctl.Members;

/// <summary>One call of a <see cref="MemberSurvey{TAnswer}"/>. No member and no address can make it throw; only the user's interruption does.</summary>
internal static class MemberCall
{
    /// <summary>Spells an endpoint as the member list does, so that it is not asked twice.</summary>
    public static string WithScheme(string endpoint) =>
        endpoint.Contains("://", StringComparison.Ordinal) || endpoint.StartsWith("unix", StringComparison.Ordinal) ? endpoint : "http://" + endpoint;

    public static async Task<MemberReply<T>> TryAsync<T>(Session session, Func<Task<T>> call)
        where T : class
    {
        try
        {
            return new(await call(), null);
        }
        catch (PlainLoginException plain)
        {
            return new(null, new(plain.Code, CallErrors.Text(plain))) { UrlFault = UrlFault.NoTls };
        }
        catch (CallException failure)
        {
            return new(null, failure);
        }
        catch (Exception malformed) when (malformed is FormatException or CommandException)
        {
            return new(null, new(StatusCode.InvalidArgument, malformed.Message)) { UrlFault = UrlFault.Malformed };
        }
        catch (OperationCanceledException) when (!session.Cancellation.IsCancellationRequested)
        {
            return new(null, new(StatusCode.DeadlineExceeded, CallErrors.DeadlineExceeded));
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
