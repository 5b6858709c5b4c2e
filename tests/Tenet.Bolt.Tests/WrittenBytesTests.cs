using Tenet.Bolt.Tests.Support;
using Tenet.Foundation.Files.Simulation;

namespace Tenet.Bolt.Tests;

/// <summary>What large records cost in space, and in pages that are written again.</summary>
public sealed class WrittenBytesTests
{
    private const int Records = 600;
    private const int PageBytes = 4096;

    [Fact]
    public void To_delete_records_of_half_a_page_writes_none_of_the_others_again()
    {
        using BoltDatabase database = new SimFileSystem().Open();
        database.Fill(Records, valueBytes: 2_100);
        long before = database.Size;
        database.Write(static transaction =>
        {
            for (int i = 0; i < Records; i += 3)
                Assert.True(transaction.Bucket("b"u8)!.Delete(Databases.Bytes($"k{i:d5}")));
        });

        // The file had no free pages, so it has grown by what the commit wrote: branches and the list of free pages.
        Assert.InRange((database.Size - before) / PageBytes, 1, 20);
        Assert.Empty(database.Problems());
    }

    [Theory]
    [InlineData(1_900, 0.5)]
    [InlineData(2_100, 1)]
    [InlineData(5_000, 1.5)]
    [InlineData(7_000, 2)]
    public void A_record_shares_its_leaf_where_that_saves_pages(int valueBytes, double pagesEach)
    {
        using BoltDatabase database = new SimFileSystem().Open();
        database.Fill(Records, valueBytes);
        Assert.InRange(database.SizeInUse / PageBytes, Records * pagesEach, Records * pagesEach + 20);
    }
}
