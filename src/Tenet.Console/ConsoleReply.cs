using System.Text;
using System.Text.Json;

namespace Tenet.WebConsole;

/// <summary>An answer of the console.</summary>
/// <param name="Status">The HTTP status code.</param>
/// <param name="ContentType">The content type.</param>
/// <param name="Body">The body.</param>
/// <param name="IsGzip">True if the body is compressed with gzip, which every browser accepts.</param>
internal sealed record ConsoleReply(int Status, string ContentType, ReadOnlyMemory<byte> Body, bool IsGzip)
{
    /// <summary>Plain text.</summary>
    public static ConsoleReply Text(int status, string text) => new(status, "text/plain; charset=utf-8", Encoding.UTF8.GetBytes(text + "\n"), IsGzip: false);

    /// <summary>A refusal in the format of the JSON gateway.</summary>
    /// <param name="status">The HTTP status code.</param>
    /// <param name="code">The code of gRPC.</param>
    /// <param name="message">The reason.</param>
    public static ConsoleReply Refusal(int status, int code, string message) =>
        new(status, "application/json", Encoding.UTF8.GetBytes($"{{\"code\":{code},\"message\":\"{JsonEncodedText.Encode(message)}\"}}"), IsGzip: false);
}
