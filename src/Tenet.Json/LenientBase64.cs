using System.Buffers;
using System.Buffers.Text;

namespace Tenet.Json;

/// <summary>Decodes one base64 text, piece by piece, as gateways accept it: either alphabet, with or without padding. Line ends are ignored.</summary>
internal struct LenientBase64
{
    private const int RunMax = 4096;

    private static readonly SearchValues<byte> Standard = SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"u8);

    private long _length;
    private long _padding;
    private uint _bits;
    private int _digits;
    private bool _isStandard;
    private bool _isUrl;
    private bool _isBroken;

    public void Decode(ReadOnlySpan<byte> text, WireBuffer output)
    {
        _length += text.Length;
        while (!text.IsEmpty && !_isBroken)
        {
            int used = _digits == 0 && _padding == 0 ? DecodeGroups(text[..Math.Min(text.Length, RunMax)], output) : 0;
            if (used == 0)
                Take(text[used++], output);
            text = text[used..];
        }
    }

    /// <summary>Writes the last bytes. False if the text was not base64.</summary>
    public readonly bool TryEnd(WireBuffer output)
    {
        // As in Go, the length decides whether padding is expected.
        int expected = _length % 4 == 0 && _digits > 0 ? 4 - _digits : 0;
        if (_isBroken || (_isStandard && _isUrl) || _digits == 1 || _padding != expected)
            return false;
        if (_digits == 2)
            output.Write([(byte)(_bits >> 4)]);
        else if (_digits == 3)
            output.Write([(byte)(_bits >> 10), (byte)(_bits >> 2)]);
        return true;
    }

    /// <summary>The fast path, for whole groups of the standard alphabet. The library gets nothing else, because it skips more than is allowed here.</summary>
    private int DecodeGroups(ReadOnlySpan<byte> text, WireBuffer output)
    {
        int other = text.IndexOfAnyExcept(Standard);
        int groups = (other < 0 ? text.Length : other) / 4;
        if (groups == 0)
            return 0;
        text = text[..(groups * 4)];
        _isStandard = _isStandard || text.ContainsAny((byte)'+', (byte)'/');
        Span<byte> bytes = stackalloc byte[groups * 3];
        Base64.DecodeFromUtf8(text, bytes, out _, out _);
        output.Write(bytes);
        return text.Length;
    }

    private void Take(byte one, WireBuffer output)
    {
        if (one is (byte)'\r' or (byte)'\n')
            return;
        if (one == '=')
        {
            _padding++;
            return;
        }

        if (_padding > 0 || ValueOf(one) is not { } value)
        {
            _isBroken = true;
            return;
        }

        _isStandard |= one is (byte)'+' or (byte)'/';
        _isUrl |= one is (byte)'-' or (byte)'_';
        _bits = (_bits << 6) | value;
        _digits = (_digits + 1) % 4;
        if (_digits == 0)
            output.Write([(byte)(_bits >> 16), (byte)(_bits >> 8), (byte)_bits]);
    }

    private static uint? ValueOf(byte one) => one switch
    {
        >= (byte)'A' and <= (byte)'Z' => (uint)(one - 'A'),
        >= (byte)'a' and <= (byte)'z' => (uint)(one - 'a' + 26),
        >= (byte)'0' and <= (byte)'9' => (uint)(one - '0' + 52),
        (byte)'+' or (byte)'-' => 62,
        (byte)'/' or (byte)'_' => 63,
        _ => null,
    };
}
