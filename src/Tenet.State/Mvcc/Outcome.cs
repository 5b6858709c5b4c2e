using System.Diagnostics.CodeAnalysis;
using Tenet.Protocol.Errors;

namespace Tenet.State.Mvcc;

/// <summary>The result of a request: a response, or an error that is the same on every member.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Outcome<T>
    where T : class
{
    private Outcome(T? response, EtcdError? error)
    {
        Response = response;
        Error = error;
    }

    /// <summary>The response; null if there is an error.</summary>
    public T? Response { get; }

    /// <summary>The error; null if there is a response.</summary>
    public EtcdError? Error { get; }

    /// <summary>True if there is an error.</summary>
    [MemberNotNullWhen(true, nameof(Error))]
    [MemberNotNullWhen(false, nameof(Response))]
    public bool IsRefused => Error != null;

    /// <summary>Creates a result with a response.</summary>
    public static implicit operator Outcome<T>(T response) => new(response, null);

    /// <summary>Creates a result with an error.</summary>
    public static implicit operator Outcome<T>(EtcdError error) => new(null, error);
}
