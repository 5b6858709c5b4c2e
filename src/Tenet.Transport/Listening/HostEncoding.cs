using System.Buffers;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Tenet.Transport.Listening;

/// <summary>
/// Gets a Host header past Kestrel, which demands the grammar of a URL. Go checks only its characters, and clients rely on that: LuaSocket writes an
/// IPv6 address without brackets. So a value that Go takes is decoded to a mark and hexadecimal digits. Any other stays as it is, and Kestrel refuses it.
/// </summary>
internal sealed class HostEncoding : Encoding
{
    private const char Mark = '~';

    /// <summary>A longer value is left to Kestrel, because its digits would double the memory of a head.</summary>
    private const int BytesMax = 1024;

    private static readonly SearchValues<byte> s_allowed = SearchValues.Create("!$%&'()*+,-.0123456789:;=ABCDEFGHIJKLMNOPQRSTUVWXYZ[]_abcdefghijklmnopqrstuvwxyz~"u8);

    public static HostEncoding Instance { get; } = new();

    /// <summary>Gives a request the Host that its caller has sent. One that Kestrel has taken from an absolute target has no mark, and stays.</summary>
    public static void Restore(IHeaderDictionary headers)
    {
        if (headers.Host is [[Mark, .. string digits]] && digits.Length is > 0 and <= 2 * BytesMax && digits.Length % 2 == 0 && digits.All(char.IsAsciiHexDigit))
            headers.Host = Latin1.GetString(System.Convert.FromHexString(digits));
    }

    /// <summary>Ends <see cref="Restore"/>. Kestrel does not decode a value that equals the one of the connection's last request.</summary>
    public static void Forget(IHeaderDictionary headers) => headers.Host = default;

    public override int GetCharCount(byte[] bytes, int index, int count) => Decode(bytes.AsSpan(index, count)).Length;

    public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex)
    {
        string text = Decode(bytes.AsSpan(byteIndex, byteCount));
        text.CopyTo(chars.AsSpan(charIndex));
        return text.Length;
    }

    public override int GetMaxCharCount(int byteCount) => 1 + 2 * byteCount;

    public override int GetByteCount(char[] chars, int index, int count) => throw new NotSupportedException();

    public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) => throw new NotSupportedException();

    public override int GetMaxByteCount(int charCount) => throw new NotSupportedException();

    private static string Decode(ReadOnlySpan<byte> host) =>
        host.Length is 0 or > BytesMax || host.ContainsAnyExcept(s_allowed) ? Latin1.GetString(host) : Mark + System.Convert.ToHexString(host);
}
