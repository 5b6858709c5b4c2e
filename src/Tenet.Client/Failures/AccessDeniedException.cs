using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// The cluster refused the password or the token, or the user lacks a permission. The message is the server's, which names neither user nor key.
/// <see cref="Attempt"/> names them, and so does <see cref="ToString"/>, which logs print.
/// </summary>
public sealed class AccessDeniedException(StatusCode code, string message, Exception? inner = null) : CallException(code, message, inner)
{
    /// <summary>Who has asked for what, for people, such as <c>the user "app" asked to write "/other/a"</c>; null if that is not known.</summary>
    public string? Attempt { get; internal set; }

    /// <summary>The message, and the attempt if it is known.</summary>
    internal string FullMessage => Attempt is null ? Message : $"{Message} ({Attempt})";

    /// <summary>Returns the type, the message, the <see cref="Attempt"/> and the stack trace.</summary>
    public override string ToString()
    {
        string text = base.ToString();
        int start = text.IndexOf(Message, StringComparison.Ordinal);
        return text[..start] + FullMessage + text[(start + Message.Length)..];
    }
}
