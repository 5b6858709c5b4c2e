using Orleans.Storage;
using Tenet.Client;
using Tenet.Client.Calls;

namespace Tenet.Orleans;

/// <summary>
/// Turns every failure of a provider into an <see cref="OrleansException"/>. Orleans sends exceptions to a grain's caller, which may lack
/// this package. So the kind and the cause are in the text, and there is no inner exception.
/// </summary>
internal static class Failures
{
    public static async Task<T> TranslateAsync<T>(string action, string key, Func<Task<T>> call)
    {
        try
        {
            return await call().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not InconsistentStateException)
        {
            // Other failures come from a serializer or a stored value, and only their stack trace shows where.
            string cause = failure is CallException or OrleansException ? failure.Message : failure.ToString();
            throw new OrleansException($"{KindOf(failure)}: {action} {key}: {cause}");
        }
    }

    public static Task TranslateAsync(string action, string key, Func<Task> call) => TranslateAsync(action, key, async () =>
    {
        await call().ConfigureAwait(false);
        return true;
    });

    /// <summary>Programs compare these words. The README lists them.</summary>
    private static string KindOf(Exception failure) => failure switch
    {
        UnavailableException => "unavailable",
        OutcomeUnknownException => "outcome unknown",
        AccessDeniedException => "denied",
        NoSpaceException => "no space",
        TooLargeException => "too large",
        RevisionCompactedException => "compacted",
        ClientDisposedException => "disposed",
        _ => "failed",
    };
}
