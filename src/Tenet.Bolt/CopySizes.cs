using Tenet.Bolt.Pages;

namespace Tenet.Bolt;

/// <summary>The sizes of copies of a database, before they are written.</summary>
internal static class CopySizes
{
    /// <summary>The header of a record in a leaf page.</summary>
    private const int ElementBytes = 16;

    /// <summary>The length of the image that begins with these bytes; 0 if they are no meta page.</summary>
    public static long OfImage(ReadOnlySpan<byte> start) => Meta.TryRead(start, out Meta meta, out _) ? meta.Size : 0;

    /// <summary>The least that a <see cref="BoltCopy"/> of a bucket takes. It reads all of the bucket's pages.</summary>
    public static long OfRecords(BoltBucket root)
    {
        long bytes = 0;
        Stack<BoltBucket> buckets = new([root]);
        while (buckets.TryPop(out BoltBucket? bucket))
        {
            BoltCursor cursor = bucket.Cursor();
            while (cursor.Next())
            {
                bytes += ElementBytes + cursor.Key.Length;
                if (cursor.IsBucket)
                    buckets.Push(bucket.Bucket(cursor.Key)!);
                else
                    bytes += cursor.Value.Length;
            }
        }

        return bytes;
    }
}
