namespace Tenet.Bolt.Files;

/// <summary>
/// Remembers which branch pages were verified since they were written, so that a search for one key verifies only its leaf. Any thread may read
/// and add; only the writer removes and grows.
/// </summary>
internal sealed class VerifiedPages
{
    private int[] _bits = [];

    public bool Contains(ulong page)
    {
        int[] bits = Volatile.Read(ref _bits);
        ulong word = page / 32;
        return word < (ulong)bits.Length && (Volatile.Read(ref bits[word]) & (1 << (int)(page % 32))) != 0;
    }

    public void Add(ulong page)
    {
        int[] bits = Volatile.Read(ref _bits);
        if (page / 32 < (ulong)bits.Length)
            Interlocked.Or(ref bits[page / 32], 1 << (int)(page % 32));
    }

    public void Remove(ulong page) => Interlocked.And(ref _bits[page / 32], ~(1 << (int)(page % 32)));

    /// <summary>Makes space for pages. What is added meanwhile may be lost; then a page is verified again.</summary>
    public void Grow(ulong pages)
    {
        ulong words = pages / 32 + 1;
        if (words <= (ulong)_bits.Length)
            return;
        int[] larger = new int[Math.Max(words, 2 * (ulong)_bits.Length)];
        _bits.CopyTo(larger, 0);
        Volatile.Write(ref _bits, larger);
    }

    /// <summary>Forgets all pages, so that each is verified again. Any thread.</summary>
    public void Clear() => Array.Clear(Volatile.Read(ref _bits));
}
