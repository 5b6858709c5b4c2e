namespace Tenet.Client;

/// <summary>Tells the keys of ASP.NET Core Data Protection from settings. They are secret, and losing one makes cookies and tokens unreadable.</summary>
internal static class ProtectionKey
{
    private const int GuidLength = 36;

    /// <summary>Data Protection names a key after the ID in its XML, and a revocation after that ID or its date.</summary>
    public static bool Is(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (value.StartsWith("<revocation version=\""u8))
            return key.IndexOf("revocation-"u8) >= 0;
        ReadOnlySpan<byte> start = "<key id=\""u8;
        return value.StartsWith(start) && value.Length > start.Length + GuidLength && key.EndsWith([.. "key-"u8, .. value.Slice(start.Length, GuidLength)]);
    }
}
