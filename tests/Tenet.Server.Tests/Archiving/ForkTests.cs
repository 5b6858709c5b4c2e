using Tenet.Archive;
using Tenet.Foundation.Files.Simulation;
using Tenet.Offline.Archives;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Archiving;

/// <summary>Two clusters with one ID write to one address.</summary>
public sealed class ForkTests : ArchiveTestBase
{
    [Theory]
    [InlineData(1)]
    [InlineData(8)]
    public void A_copy_of_the_disk_is_noticed_at_the_next_write_and_readers_refuse_the_fork(int realPuts)
    {
        using TestMember original = Started();
        (ObjectName[] drill, _) = Fork(original, realPuts);
        Assert.Equal(1, Metric(original, "failing"));
        Assert.Contains("another cluster writes", Status(original).Problems[0], StringComparison.Ordinal);

        foreach (ArchiveTarget target in new ArchiveTarget[] { default, new(3, null), new(null, null, Catalog().End.Index) })
            Assert.Contains(drill[0].ToString(), Assert.Throws<ArchiveForkException>(() => Make(target)).Message, StringComparison.Ordinal);
        Assert.Equal("start=x", Keys(new ArchiveTarget(2, null)));
        ArchiveFindings found = Verify();
        Assert.Contains("two histories", Assert.Single(found.Problems), StringComparison.Ordinal);
        Assert.Equal(2, found.Sides.Count);
        Assert.Contains(found.Sides, side => side.SequenceEqual(drill));
    }

    [Fact]
    public void The_chain_refuses_a_splice_although_no_objects_overlap()
    {
        using TestMember original = Started();
        (ObjectName[] drill, ObjectName[] real) = Fork(original, realPuts: 8);
        foreach (ObjectName name in real.Where(each => each.First <= drill[^1].Last.Index))
            Store.Delete(name.ToString(), default);
        Assert.Empty(Catalog().Holes);
        Assert.Throws<ArchiveForkException>(() => Make(default));
        Assert.NotEmpty(Verify().Problems);
    }

    [Fact]
    public void While_there_is_a_fork_nothing_is_copied_or_deleted_and_without_the_rival_all_is_well_again()
    {
        using TestMember original = Started(Store, static options => options with { ArchiveCopyInterval = TimeSpan.FromMinutes(3), ArchiveRetention = TimeSpan.FromSeconds(1) });
        (ObjectName[] drill, _) = Fork(original, realPuts: 8);
        IReadOnlyList<string> before = Store.List("", default);
        original.RunFor(TimeSpan.FromMinutes(8));
        Assert.Equal(before, Store.List("", default));

        foreach (ObjectName name in drill)
            Store.Delete(name.ToString(), default);
        Assert.Equal("k=v8 start=x", Keys(default));
        original.RunFor(TimeSpan.FromMinutes(1));
        Assert.Empty(Status(original).Problems);
    }

    [Fact]
    public void A_copy_on_demand_gets_past_a_rival_that_has_ended()
    {
        using TestMember original = Started();
        Fork(original, realPuts: 8);
        CopyNow(original);
        original.RunFor(2 * Interval);
        Assert.Equal("k=v8 start=x", Keys(default));
        Assert.Empty(Status(original).Problems);
    }

    [Fact]
    public void An_idle_cluster_notices_a_rival_that_is_ahead()
    {
        using TestMember original = Started();
        Fork(original, realPuts: 0);
        original.RunFor(3 * Interval);
        Assert.Equal(1, Metric(original, "failing"));
    }

    [Fact]
    public void A_cluster_that_starts_after_a_copy_of_its_disk_has_written_is_told_which_objects_to_move()
    {
        using TestMember stopped = Started();
        PutSpaced(stopped, Values(5));
        (ObjectName[] drill, _) = Fork(stopped, realPuts: 0);
        using TestMember original = StartedAfter(stopped, TimeSpan.FromHours(1));
        PutSpaced(original, "real", "real", "real");
        Assert.Contains($"move {drill[0]} and all objects with later entries", Assert.Single(Status(original).Problems), StringComparison.Ordinal);
        foreach (ObjectName name in drill)
            Store.Delete(name.ToString(), default);
        original.RunFor(2 * Interval);
        Assert.Equal("k=real start=x", Keys(default));
    }

    [Fact]
    public void Two_new_clusters_that_begin_together_are_never_mixed()
    {
        FailingStore store = new(Store);
        using TestMember one = Started(store);
        using TestMember other = TestMember.Started(new SimFileSystem(), seed: 7, replace: environment => environment with { Archive = Store });
        one.Put("one", "x");
        other.Put("other", "x");
        other.Put("other", "y");

        // Each lists the archive before the other has written.
        store.BeforeChange = _ =>
        {
            store.BeforeChange = null;
            other.RunFor(Interval);
        };
        one.RunFor(Interval);
        for (int i = 0; i < 3; i++)
        {
            PutSpaced(one, "one");
            PutSpaced(other, "other");
        }

        Assert.Equal([1, 1], new[] { one, other }.Select(static member => Metric(member, "failing")));
        Assert.Throws<ArchiveForkException>(() => Make(default));
    }

    [Fact]
    public void An_empty_entry_at_the_end_does_not_pass_for_the_same_history()
    {
        using TestMember original = Started();
        PutSpaced(original, "a", "b");
        using TestMember drill = StartedAfter(original, TimeSpan.Zero, seed: 7, store: new FailingStore(Store) { Fails = true });
        ObjectName tail = Catalog().Entries[^1];

        // The drill's log has another entry than the original's, and then the same empty one.
        Raft.Entry[] entries = [new(1, tail.Last.Index, Raft.EntryType.Normal, "other"u8.ToArray()), new(drill.Member.Status.Term, tail.Last.Index + 1, Raft.EntryType.Normal, default)];
        Store.Delete(tail.ToString(), default);
        foreach (Raft.Entry entry in entries)
            Objects.Write(new ObjectName(tail.Cluster, ObjectKind.Log, entry.Index, tail.Last with { Index = entry.Index }), new ObjectHeader(), body => Write(entry, body), default);
        using TestMember second = StartedAfter(drill, TimeSpan.Zero);
        second.RunFor(2 * Interval);
        Assert.Contains("history of another cluster", Assert.Single(Status(second).Problems), StringComparison.Ordinal);

        static void Write(Raft.Entry entry, Stream target)
        {
            using BinaryWriter body = new(target, System.Text.Encoding.UTF8, leaveOpen: true);
            EntriesObject.WriteEntry(body, Raft.Wire.RaftCodec.ToBytes(entry));
        }
    }

    /// <summary>A copy of the member's disk is started, writes three keys and is thrown away. Then the original goes on.</summary>
    /// <returns>The objects that each has written since.</returns>
    private (ObjectName[] Drill, ObjectName[] Real) Fork(TestMember original, int realPuts)
    {
        original.Put("start", "x");
        original.RunFor(3 * Interval);
        IReadOnlyList<ObjectName> common = Catalog().Entries;
        using (TestMember drill = StartedAfter(original, TimeSpan.Zero, seed: 7))
            PutSpaced(drill, "d1", "d2", "d3");
        ObjectName[] ofDrill = [.. Catalog().Entries.Except(common)];
        PutSpaced(original, Values(realPuts));
        return (ofDrill, [.. Catalog().Entries.Except(common).Except(ofDrill)]);
    }
}
