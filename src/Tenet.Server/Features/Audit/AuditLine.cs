using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Tenet.Foundation.Text;

namespace Tenet.Server.Features.Audit;

/// <summary>One JSON line of the audit log while it is written. Each thread has one, so nothing may be awaited between <see cref="Begin"/> and <see cref="End"/>.</summary>
internal sealed class AuditLine : IDisposable
{
    /// <summary>A longer key or name is cut.</summary>
    private const int TextBytesMax = 4 * 1024;

    /// <summary>A line takes no more operations of a transaction beyond this size.</summary>
    private const int FullBytes = 256 * 1024;

    /// <summary>A thread keeps no larger buffer.</summary>
    private const int KeptBytesMax = 16 * 1024;

    [ThreadStatic]
    private static AuditLine? t_line;

    private readonly ArrayBufferWriter<byte> _bytes = new(4 * 1024);

    // Control characters and line separators are escaped. Letters of any script stay as they are, so that grep finds them.
    private AuditLine() => Json = new Utf8JsonWriter(_bytes, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true });

    public Utf8JsonWriter Json { get; }

    public bool IsFull => Json.BytesCommitted + Json.BytesPending > FullBytes;

    /// <summary>Begins this thread's line.</summary>
    public static AuditLine Begin(DateTimeOffset now)
    {
        AuditLine line = t_line ??= new AuditLine();
        line._bytes.ResetWrittenCount();
        line.Json.Reset();
        line.Json.WriteStartObject();
        line.Time("time"u8, now);
        return line;
    }

    /// <summary>Adds a time in UTC. All have the same length, so that lines sort as text.</summary>
    public void Time(ReadOnlySpan<byte> name, DateTimeOffset time)
    {
        Span<byte> text = stackalloc byte[32];
        time.UtcDateTime.TryFormat(text, out int length, "O", System.Globalization.CultureInfo.InvariantCulture);
        Json.WriteString(name, text[..length]);
    }

    /// <summary>Adds a caller's text.</summary>
    public void Text(ReadOnlySpan<byte> name, string text)
    {
        if (text.Length <= TextBytesMax && ByteText.IsUtf16(text))
            Json.WriteString(name, text);
        else
            Text(name, ByteText.Encode(text));
    }

    /// <summary>Adds a caller's bytes as text. If they are not UTF-8, <c>NAME_base64</c> has them exactly. If they are cut, <c>NAME_bytes</c> has their length.</summary>
    public void Text(ReadOnlySpan<byte> name, ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<byte> kept = bytes[..Math.Min(bytes.Length, TextBytesMax)];
        if (Utf8.IsValid(kept))
        {
            Json.WriteString(name, kept);
        }
        else
        {
            Json.WriteString(name, System.Text.Encoding.UTF8.GetString(kept));
            Json.WriteBase64String([.. name, .. "_base64"u8], kept);
        }

        if (kept.Length < bytes.Length)
            Json.WriteNumber([.. name, .. "_bytes"u8], bytes.Length);
    }

    /// <summary>The whole line. It is valid until this thread begins the next.</summary>
    public ReadOnlySpan<byte> End()
    {
        Json.WriteEndObject();
        Json.Flush();
        _bytes.Write("\n"u8);
        if (_bytes.Capacity > KeptBytesMax)
            t_line = null;
        return _bytes.WrittenSpan;
    }

    public void Dispose() => Json.Dispose();
}
