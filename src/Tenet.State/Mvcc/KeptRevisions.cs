namespace Tenet.State.Mvcc;

/// <summary>
/// The revisions that a compaction keeps, noted while it prunes the index. Its pass over the records then needs no search in the index for them, and
/// most records are such. It may lack some, which are then searched.
/// </summary>
internal sealed class KeptRevisions
{
    /// <summary>Revisions are counted back from that of the compaction, with one bit for each. This many take 8 MiB.</summary>
    private const long AgeMax = 1L << 26;

    private const int BlockBits = 1 << 15;
    private const int WordBits = 64;

    private readonly ulong[]?[] _blocks = new ulong[AgeMax / BlockBits][];

    /// <param name="age">How many revisions before that of the compaction the key was written.</param>
    /// <param name="sub">Its place in the transaction. Only the first is noted.</param>
    public void Add(long age, long sub)
    {
        if (!Covers(age, sub))
            return;
        ulong[] block = _blocks[age / BlockBits] ??= new ulong[BlockBits / WordBits];
        block[age % BlockBits / WordBits] |= 1UL << (int)(age % WordBits);
    }

    public bool Contains(long age, long sub) =>
        Covers(age, sub) && _blocks[age / BlockBits] is { } block && (block[age % BlockBits / WordBits] & (1UL << (int)(age % WordBits))) != 0;

    private static bool Covers(long age, long sub) => sub == 0 && age is >= 0 and < AgeMax;
}
