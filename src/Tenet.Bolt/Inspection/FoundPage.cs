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
    public static readonly FoundPage Lost = new(Trust.Damaged, IsLeaf: true, []);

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

    public FoundPage AtBest(Trust trust) => trust > Trust ? this with { Trust = trust } : this;
}
