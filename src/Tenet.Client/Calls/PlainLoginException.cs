using Tenet.Protocol.Errors;
using Tenet.Protocol.Findings;

namespace Tenet.Client.Calls;

/// <summary>A call was not made, because its password or token would have travelled without the TLS that all of the user's endpoints have.</summary>
internal sealed class PlainLoginException : CallException
{
    public PlainLoginException(string url)
        : base(StatusCode.FailedPrecondition, Text(url, "the endpoints")) => (Url, NeverSent) = (url, true);

    public string Url { get; }

    /// <param name="url">The member's client URL.</param>
    /// <param name="setting">Where the user names the endpoints.</param>
    public static string Text(string url, string setting) =>
        $"its client URL has no TLS, unlike the endpoints. To allow logins without TLS, add {Phrases.WithoutUrlSecrets(url)} to {setting}";
}
