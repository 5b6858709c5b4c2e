using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Protocol.Errors;

namespace Tenet.Ctl.Connection;

/// <summary>Formats failed calls as etcd's tools do.</summary>
internal static class CallErrors
{
    public const string DeadlineExceeded = "context deadline exceeded";
    private const string KnownPrefix = "etcdserver: ";

    /// <summary>
    /// Gets the text for the user: etcd's own errors unchanged, an exceeded deadline with Go's text, all others with their status code.
    /// Control characters from the server are escaped.
    /// </summary>
    public static string Text(CallException exception) => exception switch
    {
        _ when exception.Message.StartsWith(KnownPrefix, StringComparison.Ordinal) => TerminalText.Safe(exception.Message),
        PlainLoginException plain => NoTls(plain.Url),
        { Code: StatusCode.DeadlineExceeded } => DeadlineExceeded,
        _ => Full(exception),
    };

    /// <summary>Why a member was not called, and what to do.</summary>
    public static string NoTls(string url) => TerminalText.Safe(PlainLoginException.Text(url, "--endpoints"));

    /// <summary>Gets the text with the status code.</summary>
    public static string Full(CallException exception) => $"rpc error: code = {Name(exception.Code)} desc = {TerminalText.Safe(exception.Message)}";

    /// <summary>Gets the name of a status code as Go spells it.</summary>
    public static string Name(StatusCode code) => code == StatusCode.Cancelled ? "Canceled" : code.ToString();
}
