using Tenet.Protocol.Errors;
using Tenet.State.Mvcc;

namespace Tenet.Server.Requests;

/// <summary>How a service passes a refusal on to its caller.</summary>
internal static class Refusals
{
    /// <summary>The response.</summary>
    /// <exception cref="RefusalException">It was refused.</exception>
    public static T OrThrow<T>(this Outcome<T> outcome)
        where T : class => outcome.IsRefused ? throw outcome.Error.ToException() : outcome.Response;

    /// <exception cref="RefusalException">There is a refusal.</exception>
    public static void ThrowIfRefused(this EtcdError? refusal)
    {
        if (refusal is not null)
            throw refusal.ToException();
    }
}
