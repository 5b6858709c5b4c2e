using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client.Past;

/// <summary>The past cannot be read as it was asked for. The message says why, and what to do. It may quote what a user or a member has said.</summary>
internal sealed class UndoException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>True if the request contradicts itself, so that no cluster could answer it.</summary>
    public bool IsBadRequest { get; init; }

    /// <summary>Of a search for a time: true if neither a member nor the archive knows it.</summary>
    public bool IsUnknownTime => InnerException is CallException { Code: StatusCode.OutOfRange };
}
