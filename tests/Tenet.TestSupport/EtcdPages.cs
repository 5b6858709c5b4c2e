namespace Tenet.TestSupport;

/// <summary>Makes a database file with pages of 4 KiB look as if etcd had written it.</summary>
internal static class EtcdPages
{
    private const int PageBytes = 4096;

    /// <summary>Does what one commit of etcd does to the meta pages: they claim neither checksums nor a checkpoint.</summary>
    public static void ClearClaims(Span<byte> file)
    {
        foreach (int meta in (int[])[0, PageBytes])
        {
            file.Slice(meta + 10, 2).Clear();
            file[(meta + 80)..(meta + PageBytes)].Clear();
        }
    }

    public static void RemoveChecksums(Span<byte> file)
    {
        ClearClaims(file);
        for (int end = 3 * PageBytes; end <= file.Length; end += PageBytes)
        {
            if (file[(end - 8)..].StartsWith("TnCk"u8))
                file.Slice(end - 8, 8).Clear();
        }
    }
}
