namespace Tenet.State.Backends;

/// <summary>Estimates the pages that records take after a defragmentation. That depends on their sizes: a record of 2.1 KB takes a whole page.</summary>
internal static class PageEstimate
{
    /// <summary>What a page spends on each record.</summary>
    public const int ElementBytes = 16;

    private const int HeaderBytes = 24;
    private const int SampledBlocks = 32;
    private const double FillShare = 0.9;

    /// <summary>A branch has an element with a revision for each leaf.</summary>
    private const int BranchBytes = 40;

    /// <summary>The bytes of pages for each byte of records and their elements. It packs a sample of the blocks, as the tree would.</summary>
    public static double FactorOf(RecordBlocks blocks, int pageSize)
    {
        double stride = Math.Max(1, blocks.Total.Length) / (double)SampledBlocks;
        (double weighted, long weights, long passed) = (0, 0, 0);
        for (int i = 0; i < blocks.Count; i++)
        {
            passed += blocks[i].Run.Length;
            long weight = (long)(passed / stride + 0.5) - weights;
            if (weight > 0)
                (weighted, weights) = (weighted + weight * FactorOf(blocks[i], pageSize), weights + weight);
        }

        return weights == 0 ? 1 : weighted / weights;
    }

    private static double FactorOf(RecordBlock block, int pageSize)
    {
        (long pages, long packed, long leaf, int inLeaf) = (0, 0, 0, 0);
        for (int i = 0; i < block.Count; i++)
        {
            long element = ElementBytes + block[i].Length;
            bool isFull = inLeaf >= 2 && HeaderBytes + leaf + element > FillShare * pageSize;
            bool standsAlone = inLeaf == 1 && Rounded(leaf) + Rounded(element) <= Rounded(leaf + element);
            if (isFull || standsAlone)
                (pages, packed, leaf, inLeaf) = (pages + Rounded(leaf) + BranchBytes, packed + leaf, 0, 0);
            (leaf, inLeaf) = (leaf + element, inLeaf + 1);
        }

        // The last leaf continues in the next block.
        return (pages + Math.Min(Rounded(leaf), leaf / FillShare)) / (packed + leaf);

        long Rounded(long bytes) => (HeaderBytes + bytes + pageSize - 1) / pageSize * pageSize;
    }
}
