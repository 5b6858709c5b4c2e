using System.Security.Cryptography;

namespace Tenet.Foundation.Certificates;

/// <summary>Reads the blocks of PEM text.</summary>
internal static class PemBlocks
{
    /// <summary>Gets the contents of all blocks with this label.</summary>
    public static List<byte[]> Decode(ReadOnlySpan<char> text, string label)
    {
        List<byte[]> blocks = [];
        while (PemEncoding.TryFind(text, out PemFields block))
        {
            if (text[block.Label].SequenceEqual(label))
                blocks.Add(Convert.FromBase64String(text[block.Base64Data].ToString()));
            text = text[block.Location.End..];
        }

        return blocks;
    }

    /// <summary>False if a block is damaged, or if the text ends within one. The runtime skips such a block without a word.</summary>
    public static bool AreWhole(ReadOnlySpan<char> text)
    {
        const string Begin = "-----BEGIN ";
        while (PemEncoding.TryFind(text, out PemFields block))
        {
            if (text[..block.Location.Start].Contains(Begin, StringComparison.Ordinal))
                return false;
            text = text[block.Location.End..];
        }

        ReadOnlySpan<char> lastLine = text[(text.LastIndexOf('\n') + 1)..];
        bool endsInBegin = lastLine.Length > 0 && Begin.AsSpan().StartsWith(lastLine);
        return !endsInBegin && !text.Contains(Begin, StringComparison.Ordinal);
    }
}
