using Tenet.Client.Calls.Methods;

namespace Tenet.Client.Calls;

/// <content>The one place that keeps passwords and tokens off a URL without TLS that the user has not named.</content>
public sealed partial class Channel
{
    /// <summary>True if no call with a password or token is sent. Other calls are.</summary>
    internal bool RefusesLogins => _options.KeepsLoginsSecret && _root.Scheme != Uri.UriSchemeHttps;

    /// <summary>True if a call with these options has a token of its own, beside the client's.</summary>
    internal static bool HasToken(CallOptions options) => options.Metadata.Any(static pair => pair.Key.Equals(CallMetadata.TokenName, StringComparison.OrdinalIgnoreCase));

    /// <exception cref="PlainLoginException">The call has a password or token that this channel must not carry.</exception>
    internal void RequireSecrecy(string path, CallOptions options, bool hasLogin)
    {
        if (RefusesLogins && (hasLogin || path == AuthMethods.Authenticate.Path || HasToken(options)))
            throw new PlainLoginException(Endpoint);
    }
}
