using Tenet.State.Mvcc;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Tests.Mvcc;

/// <summary>One key with more revisions than fit into one array of the index.</summary>
public sealed class LongHistoryTests
{
    private const int Revisions = 30_000;

    [Fact]
    public void It_grows_in_small_steps_and_keeps_every_version_through_compactions()
    {
        KeyIndex index = new();
        for (int revision = 1; revision <= Revisions; revision++)
        {
            long before = index.Bytes;
            if (revision % 3 == 0)
                index.Delete("k"u8, new Revision(revision, 0));
            else
                index.Put("k"u8, new Revision(revision, 0));
            Assert.InRange(index.Bytes - before, 0, 80_000);
        }

        Assert.InRange(index.Sample.RevisionFreeing(0.2) ?? 0, 5_700, 6_300);
        foreach (int compacted in (int[])[1, 2_049, 9_000, Revisions - 2_049, Revisions - 2, Revisions + 1])
        {
            bool anyKept = false;
            index.Compact([], compacted, int.MaxValue, ref anyKept);
            for (int at = compacted; at <= Revisions; at++)
                Assert.Equal(at % 3 == 0 ? (0, 0) : (at, at % 3), index.TryGet("k"u8, at, out KeyVersion found) ? (found.Modified.Main, found.Version) : (0, 0));
        }

        Assert.Equal((0, 0), (index.HistoryBytes, index.DeletedKeyBytes));
    }

    [Fact]
    public void It_is_read_back_from_a_spill()
    {
        KeyHistory history = new();
        for (int revision = 0; revision < 5_000; revision++)
            history.Append(new PackedRevision(revision, 0));
        SpillWriter writer = new();
        history.WriteTo(writer);
        SpillReader reader = new(writer.Written.Span);
        KeyHistory read = KeyHistory.ReadFrom(ref reader);
        Assert.Equal(history.Bytes, read.Bytes);
        Assert.Equal(Enumerable.Range(0, 5_000), Enumerable.Range(0, read.Count).Select(i => (int)read[i].Main));
    }
}
