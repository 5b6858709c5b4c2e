using System.Text;
using Tenet.Rpc.Gateway;

namespace Tenet.Rpc.Http;

/// <summary>An answer to a request for a page.</summary>
/// <param name="Status">The HTTP status code.</param>
/// <param name="ContentType">The content type.</param>
/// <param name="Body">The whole body.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record EndpointReply(int Status, string ContentType, ReadOnlyMemory<byte> Body)
{
    /// <summary>The content type of plain text.</summary>
    public const string PlainText = "text/plain; charset=utf-8";

    /// <summary>A large body, used instead of <see cref="Body"/>. It is disposed after it has been sent.</summary>
    public PooledBody? Pooled { get; init; }

    /// <summary>Writes a body of unknown length, instead of <see cref="Body"/>. It may make calls as its caller. The listener must have the gateway.</summary>
    internal Func<PageCalls, Stream, Task>? Streamed { get; init; }

    /// <summary>Is disposed when the answer has been sent, or the caller has gone.</summary>
    internal IDisposable? Held { get; init; }

    /// <summary>Whether browsers are told not to guess another content type.</summary>
    public bool NoSniff { get; init; }

    /// <summary>The target of the redirect, in an answer of status 301.</summary>
    public string? Location { get; init; }

    /// <summary>How the body is compressed; null if it is not.</summary>
    public string? ContentEncoding { get; init; }

    /// <summary>The methods that the path allows, in an answer of status 405.</summary>
    public string? Allow { get; init; }

    /// <summary>Further headers.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Headers { get; init; } = [];

    /// <summary>Plain text.</summary>
    public static EndpointReply Text(int status, string text) => new(status, PlainText, Encoding.UTF8.GetBytes(text));

    /// <summary>A refusal in the format of Go's HTTP server: the text, a newline, and the nosniff header.</summary>
    public static EndpointReply Error(int status, string text) => Text(status, text + "\n") with { NoSniff = true };

    /// <summary>The answer of pages to any method but GET (docs/spec/api.md, 5.2).</summary>
    public static EndpointReply MethodNotAllowed { get; } = Error(405, "Method Not Allowed") with { Allow = "GET" };

    /// <summary>The answer to a body that is too long for its page.</summary>
    internal static EndpointReply TooLarge { get; } = Error(413, "request body too large");

    /// <summary>The answer for an unknown path.</summary>
    public static EndpointReply NotFound { get; } = Error(404, "404 page not found");
}
