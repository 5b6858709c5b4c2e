using Tenet.Bolt.Pages;
using Tenet.Foundation;

namespace Tenet.Bolt.Inspection;

/// <summary>How far bytes can be believed, from best to worst.</summary>
internal enum Trust
{
    /// <summary>Checksums cover them, and the way to them.</summary>
    Sound,

    /// <summary>They are well formed, but nothing shows that they are unchanged and current.</summary>
    Unchecked,

    /// <summary>Some are wrong or missing.</summary>
    Damaged,
}

/// <summary>An element of a page. That of a branch has a child, and no value.</summary>
internal readonly record struct FoundItem(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, bool IsBucket, ulong Child);

/// <summary>What can be read of a branch or a leaf.</summary>
internal sealed record FoundPage(Trust Trust, bool IsLeaf, IReadOnlyList<FoundItem> Items)
{
    /// <summary>Other damage looks like one flipped bit among so many bytes with a chance of their bits in 2^32. That is too much for more bytes.</summary>
    public const int CorrectedBytesMax = 16 << 10;

    public static readonly FoundPage Lost = new(Trust.Damaged, IsLeaf: true, []);

    /// <summary>True if it is unchecked only because it has too many bytes to believe a correction. A small part of them can be believed.</summary>
    public bool IsOnlyTooLarge { get; private init; }

    /// <summary>Corrects one flipped bit, and reads the page.</summary>
    /// <returns>Null if the checksum names no bit.</returns>
    public static FoundPage? Correct(byte[] bytes)
    {
        ReadOnlyMemory<byte> content = bytes.AsMemory(..^PageChecksum.Bytes);
        bool wasMalformed = Parse(content, fitsChecksum: false).Trust == Trust.Damaged;
        if (!PageChecksum.TryCorrect(bytes))
            return null;
        FoundPage page = Parse(content, fitsChecksum: false);
        if (page.Trust == Trust.Damaged)
            return page;

        // A wrong correction would not mend the form of a page. The children of a branch confirm its elements.
        bool isConfirmed = wasMalformed || !page.IsLeaf;
        bool isSmall = page.Items.Sum(static item => item.Key.Length + item.Value.Length) <= CorrectedBytesMax;
        return isConfirmed || isSmall ? page with { Trust = Trust.Sound } : page with { IsOnlyTooLarge = true };
    }

    /// <summary>Every writer puts the data of the elements one after the other, and only a checksum or zeros behind them.</summary>
    public static FoundPage Parse(ReadOnlyMemory<byte> bytes, bool fitsChecksum)
    {
        List<FoundItem> items = [];
        bool isLeaf = true;
        try
        {
            PageView page = new(bytes.Span, "", 0);
            isLeaf = page.IsLeaf;
            int end = PageHeader.Bytes + page.Count * PageView.ElementBytes;
            for (int i = 0; i < page.Count && page.KeyStart(i) == end; i++)
            {
                ReadOnlyMemory<byte> key = bytes.Slice(end, page.Key(i).Length);
                items.Add(isLeaf ? new(key, bytes[page.ValueRange(i)], page.Flags(i) == PageFlags.BucketElement, 0) : new(key, default, false, page.Child(i)));
                end += key.Length + items[i].Value.Length;
            }

            if (items.Count < page.Count)
                return new(Trust.Damaged, isLeaf, items);
            if (fitsChecksum)
                return new(Trust.Sound, isLeaf, items);
            return new(bytes.Span[end..].ContainsAnyExcept((byte)0) ? Trust.Damaged : Trust.Unchecked, isLeaf, items);
        }
        catch (CorruptionException)
        {
            return new(Trust.Damaged, isLeaf, items);
        }
    }

    public FoundPage AtBest(Trust trust) => trust == Trust.Sound || trust < Trust ? this : this with { Trust = trust, IsOnlyTooLarge = false };
}
