using Tenet.Archive;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Archiving;

/// <summary>A restore from a store that is far away, refuses objects, or changes meanwhile.</summary>
public sealed class ReadingTests : ArchiveTestBase
{
    [Fact]
    public void Many_objects_are_fetched_at_once()
    {
        using (TestMember member = Started())
            PutSpaced(member, Values(40));

        // No download of entries ends until 32 have begun.
        using CountdownEvent together = new(32);
        int begun = 0;
        FailingStore distant = new(Store);
        distant.BeforeRead = name =>
        {
            if (name.Contains("/log/", StringComparison.Ordinal) && Interlocked.Increment(ref begun) <= together.InitialCount && !together.Signal())
                Assert.True(together.Wait(TimeSpan.FromMinutes(1)), "objects are fetched one by one");
        };
        Objects = new ArchiveObjects(distant);
        Assert.Equal("k=v40", Keys(default));
    }

    [Fact]
    public void An_object_that_is_larger_than_what_is_fetched_ahead_is_read_whole()
    {
        byte[] value = new byte[700_000];
        using (TestMember member = Started())
        {
            member.RunFor(2 * Interval);
            for (int i = 0; i < 5; i++)
            {
                new Random(i).NextBytes(value);
                member.Put("k", Convert.ToBase64String(value));
            }
        }

        Assert.Equal($"k={Convert.ToBase64String(value)}", Keys(default));
    }

    [Fact]
    public void A_copy_that_the_store_refuses_is_replaced_by_the_one_before_and_verification_goes_on()
    {
        using (TestMember member = Started(Store, OftenCopied))
            PutSpaced(member, Values(10));
        string refused = Catalog().Bases[^1].ToString();
        Objects = new ArchiveObjects(new FailingStore(Store) { BeforeRead = name => _ = name == refused ? throw new IOException("403: it is in cold storage") : 0 });
        Assert.Equal("k=v10", Keys(default));
        Assert.Contains("cold storage", Assert.Single(Verify().Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void A_restore_goes_on_when_the_writer_merges_what_it_has_listed()
    {
        using TestMember member = Started();
        PutSpaced(member, Values(40));
        ArchiveCatalog listed = Catalog();
        member.RunFor(2 * Look);
        Assert.DoesNotContain(listed.Entries[10], Catalog().Entries);
        Offline.Archives.ArchivedDatabase database = new(Disk, RestoreLog, Offline.Output.NoProgress.Instance);
        Assert.Equal(41, database.Build(Objects, listed, default, "/made", default).Revision);
    }

    [Fact]
    public void Without_a_retention_nothing_is_deleted()
    {
        using TestMember member = Started(Store, static options => options with { ArchiveRetention = TimeSpan.Zero });
        PutSpaced(member, Values(20));
        IReadOnlyList<string> before = Store.List("", default);
        member.RunFor(2 * Look);
        Assert.Equal(before, Store.List("", default));
    }
}
