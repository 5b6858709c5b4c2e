using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Protocol.Errors;

namespace Tenet.Ctl.Members;

/// <summary>One call of a <see cref="MemberSurvey{TAnswer}"/>. No member and no address can make it throw; only the user's interruption does.</summary>
internal static class MemberCall
{
    /// <summary>Why a member was not called, and what to do.</summary>
    public static string NoTls(string url) => $"its client URL has no TLS, unlike the endpoints. To allow calls and logins without TLS, add {TerminalText.Safe(url)} to --endpoints";

    /// <summary>Spells an endpoint as the member list does, so that it is not asked twice.</summary>
    public static string WithScheme(string endpoint) =>
        endpoint.Contains("://", StringComparison.Ordinal) || endpoint.StartsWith("unix", StringComparison.Ordinal) ? endpoint : "http://" + endpoint;

    /// <summary>Calls unless the URL lacks the TLS of the session's endpoints. A password or token must not travel in the clear because a member has said so.</summary>
    public static async Task<MemberReply<T>> TryIfSafeAsync<T>(Session session, string url, Func<Task<T>> call)
        where T : class
    {
        if (LacksTls(session, url))
            return new(null, new(StatusCode.FailedPrecondition, NoTls(url))) { UrlFault = UrlFault.NoTls };
        return await TryAsync(session, call);
    }

    public static async Task<MemberReply<T>> TryAsync<T>(Session session, Func<Task<T>> call)
        where T : class
    {
        try
        {
            return new(await call(), null);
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

    /// <summary>True if a call to the URL would send the session's password or token in the clear, although the user has asked for TLS.</summary>
    public static bool ExposesLogin(Session session, string url) => session.UserName is not null && LacksTls(session, url);

    public static bool UsesTls(string url) => url.StartsWith("https:", StringComparison.OrdinalIgnoreCase) || url.StartsWith("unixs:", StringComparison.OrdinalIgnoreCase);

    private static bool LacksTls(Session session, string url) => session.Addresses.All(UsesTls) && !UsesTls(url);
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
