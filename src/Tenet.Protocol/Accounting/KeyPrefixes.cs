namespace Tenet.Protocol.Accounting;

/// <summary>Groups keys by their first two path segments. The last segment of a key is never a part of its prefix.</summary>
internal static class KeyPrefixes
{
    private const int LengthMax = 64;

    /// <summary>Stands for the prefix of a key without a slash.</summary>
    private static ReadOnlySpan<byte> None => "(no prefix)"u8;

    public static ReadOnlySpan<byte> Of(ReadOnlySpan<byte> key)
    {
        key = key[..Math.Min(key.Length, LengthMax)];
        int length = key.StartsWith("/"u8) ? 1 : 0;
        for (int segments = 0; segments < 2 && key[length..].IndexOf((byte)'/') is >= 0 and var slash; segments++)
            length += slash + 1;
        return length == 0 ? None : key[..length];
    }
}
