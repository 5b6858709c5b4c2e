using Tenet.Archive;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Offline.Archives;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Archiving;

/// <summary>The continuous archive of a member, and databases made from it.</summary>
public sealed class ArchiveTests : ArchiveTestBase
{
    [Fact]
    public void Any_revision_can_be_made_again()
    {
        using TestMember member = Started();
        SeededRandom random = new(17);
        Dictionary<long, uint> hashes = [];
        for (int i = 0; i < 300; i++)
        {
            string key = $"k{random.Next(20)}";
            if (random.Next(5) == 0)
                member.Delete(key);
            else
                member.Put(key, $"v{i}");
            if (i == 150)
                member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = 60 }, member.Call));
            if (i % 40 == 0)
                member.RunFor(Interval);
            HashKVResponse hash = member.Run(member.Member.Maintenance.HashKv(new HashKVRequest(), member.Call));
            hashes[hash.HashRevision] = hash.Hash;
        }

        member.RunFor(2 * Interval);
        foreach (long revision in new[] { 2L, 59, 60, 61, 149, 200, hashes.Keys.Max() })
        {
            using Made made = Make(new ArchiveTarget(revision, null));
            Assert.Equal(revision, made.Store.CurrentRevision);
            Assert.Equal(hashes[revision], made.Store.HashKv(0).Response!.Hash);
        }
    }

    [Fact]
    public void A_history_of_many_commits_with_a_compaction_is_restored_exactly()
    {
        using TestMember member = Started();
        member.RunFor(2 * Interval);
        for (int i = 0; i < 450; i++)
        {
            TxnRequest puts = new();
            for (int key = i; key < i + 100; key++)
                puts.Success.Add(new RequestOp { RequestPut = new() { Key = Google.Protobuf.ByteString.CopyFromUtf8($"k{key}") } });
            member.Run(member.Member.Kv.Txn(puts, member.Call));
            if (i == 200)
                member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = 190 }, member.Call));
        }

        member.RunFor(Interval);
        using Made made = Make(default);
        Assert.Equal(451, made.Store.CurrentRevision);
        Assert.Equal(member.Run(member.Member.Maintenance.HashKv(new HashKVRequest(), member.Call)).Hash, made.Store.HashKv(0).Response!.Hash);
    }

    [Fact]
    public void Leases_users_and_alarms_come_back_too()
    {
        using TestMember member = Started();
        member.Run(member.Member.Lease.LeaseGrant(new LeaseGrantRequest { ID = 7, TTL = 600 }, member.Call));
        member.Put("leased", "x", lease: 7);
        member.Run(member.Member.Auth.UserAdd(new AuthUserAddRequest { Name = "root", Options = new() { NoPassword = true } }, member.Call));
        member.RunFor(2 * Interval);
        using Made made = Make(default);
        Assert.Equal([7L], made.Lessor.Ids());
        Assert.NotNull(new State.Auth.AuthStore(made.Backend).Current.FindUser("root"));
    }

    [Fact]
    public void A_time_that_gives_the_last_archived_revision_gets_a_warning_also_if_other_entries_follow()
    {
        using TestMember member = Started();
        List<DateTimeOffset> times = PutSpaced(member, "a", "b");
        member.Run(member.Member.Lease.LeaseGrant(new LeaseGrantRequest { ID = 7, TTL = 600 }, member.Call));
        member.RunFor(2 * Interval);
        static bool Warns(string line) => line.Contains("the archive ends with this revision, 3", StringComparison.Ordinal);
        Assert.Equal("k=a", KeysAt(times[0]));
        Assert.DoesNotContain(RestoreLog.Lines, Warns);
        Assert.Equal("k=b", KeysAt(times[1]));
        Assert.Contains(RestoreLog.Lines, Warns);
    }

    [Fact]
    public void An_index_gives_users_that_were_added_after_the_last_revision()
    {
        using TestMember member = Started();
        member.RunFor(2 * Interval);
        long revision = member.Put("k", "v").Header.Revision;
        foreach (string name in (string[])["ann", "bob"])
            member.Run(member.Member.Auth.UserAdd(new AuthUserAddRequest { Name = name, Options = new() { NoPassword = true } }, member.Call));
        member.RunFor(Interval);
        ulong end = Catalog().End.Index;
        Assert.Equal(["ann bob", "ann", ""], new ArchiveTarget[] { new(null, null, end), new(null, null, end - 1), new(revision, null) }.Select(Users));
        Assert.Contains($"The latest state is that of --to-index {end}", Assert.Single(RestoreLog.Lines, static line => line.Contains("users", StringComparison.Ordinal)), StringComparison.Ordinal);
        Assert.Throws<ArchiveException>(() => Make(new ArchiveTarget(null, null, end + 1)));

        string Users(ArchiveTarget target)
        {
            using Made made = Make(target);
            return string.Join(' ', ((string[])["ann", "bob"]).Where(name => new State.Auth.AuthStore(made.Backend).Current.FindUser(name) is not null));
        }
    }

    [Fact]
    public void Both_ends_of_a_listed_window_can_be_restored()
    {
        using TestMember member = Started();
        member.RunFor(2 * Interval);
        member.Put("k", "v");
        member.RunFor(Interval);
        (ArchivePoint from, ArchivePoint to) = Assert.Single(Catalog().Windows());
        Assert.Equal([1, 1, 2, 2], new ArchiveTarget[] { new(from.Revision, null), new(null, from.Time), new(to.Revision, null), new(null, to.Time) }.Select(Restored));
    }

    [Fact]
    public void A_restore_to_a_point_in_time_has_the_revision_of_that_time()
    {
        using TestMember member = Started();
        member.RunFor(2 * Interval);
        SeededRandom random = new(9);
        Dictionary<DateTimeOffset, long> revisions = [];
        for (int burst = 0; burst < 30; burst++)
        {
            long revision = 0;
            for (int puts = random.Next(4); puts >= 0; puts--)
                revision = member.Put("k", "v").Header.Revision;
            revisions[member.Clock.GetUtcNow().AddMilliseconds(100)] = revision;
            member.RunFor(TimeSpan.FromMilliseconds(200 + random.Next(3_000)));
        }

        member.RunFor(2 * Interval);
        Assert.Equal(revisions.Values, revisions.Keys.Select(time => Restored(new ArchiveTarget(null, time))));
    }

    [Fact]
    public void What_the_cluster_has_compacted_takes_no_space_in_a_restored_database()
    {
        using TestMember member = Started();
        member.RunFor(2 * Interval);
        for (int i = 1; i <= 300; i++)
        {
            long revision = member.Put("k", new string('v', 20_000)).Header.Revision;
            if (i % 10 == 0)
                member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = revision, Physical = true }, member.Call));
        }

        member.RunFor(2 * Interval);
        using Made made = Make(default);
        Assert.Equal(301, made.Store.CurrentRevision);
        Assert.InRange(made.Backend.Size, 0, 1_000_000);
    }

    [Fact]
    public void A_damaged_database_is_not_copied_and_the_last_sound_copy_stays()
    {
        using TestMember member = Started(Store, static options => OftenCopied(options) with { ArchiveRetention = TimeSpan.FromMinutes(1) });
        for (int i = 0; i < 30; i++)
            member.Put($"old{i}", new string('v', 10_000));
        member.RunFor(2 * Interval);
        using (Foundation.Files.IFile file = Disk.Open("/data/member/snap/db", Foundation.Files.FileOpenMode.Existing, FileAccess.ReadWrite))
        {
            byte[] content = new byte[file.Length];
            file.Read(content, 0);
            content.AsSpan().Slice(content.AsSpan().LastIndexOf("old7"u8), 100).Replace((byte)'v', (byte)'w');
            file.Write(content, 0);
        }

        for (int i = 0; i < 30; i++)
        {
            member.Put("k", $"{i}");
            member.RunFor(Interval);
        }

        member.RunFor(Interval);
        Assert.Equal(61, Restored(default));
        Assert.Single(member.Log.Lines, static line => !line.Contains(" healing ", StringComparison.Ordinal) && line.Contains("a page with the checksum", StringComparison.Ordinal));
    }

    [Fact]
    public void Entries_are_archived_while_a_copy_of_the_database_is_written()
    {
        FailingStore store = new(Store);
        using TestMember member = Started(store, OftenCopied);
        member.RunFor(2 * Interval);
        (long written, long archived) = (0, -1);
        store.AroundCopy = copy =>
        {
            member.Stalled = "archive upkeep";
            written = member.Put("k", "during the copy").Header.Revision;
            member.RunFor(Interval);
            member.Stalled = null;
            copy();
            archived = Restored(default);
        };
        member.RunFor(7 * Interval);
        Assert.Equal(written, archived);
        Assert.Equal(2, Catalog().Bases.Count);
        Assert.Empty(Verify().Problems);
    }

    [Fact]
    public void A_slowStore_has_each_write_within_the_interval_also_while_old_objects_are_deleted()
    {
        FailingStore store = new(Store);
        using TestMember member = Started(store, static options => OftenCopied(options) with { ArchiveRetention = TimeSpan.FromMinutes(1) });
        member.RunFor(2 * Interval);
        long first = Catalog().Bases[0].Last.Revision;
        Dictionary<long, DateTimeOffset> writtenAt = [];
        List<TimeSpan> waits = [];
        store.BeforeChange = name =>
        {
            // Only the thread that has called the store waits for it.
            string? stalled = member.Stalled;
            bool isWriter = ObjectName.Parse(name) is { Kind: ObjectKind.Log } entries && entries.First > Catalog().Entries[^1].Last.Index;
            member.Stalled = isWriter ? "archive" : "archive upkeep";
            member.AlsoStalled = stalled;
            PutAndWait(TimeSpan.FromSeconds(1.2));
            (member.Stalled, member.AlsoStalled) = (stalled, null);
        };
        for (int i = 0; i < 400; i++)
            PutAndWait(TimeSpan.FromSeconds(0.5));
        store.BeforeChange = null;

        Assert.True(Catalog().Bases[0].Last.Revision > first, "nothing was deleted");
        Assert.InRange(waits.Max(), Interval / 2, Interval);

        void PutAndWait(TimeSpan time)
        {
            writtenAt[member.Put("k", "v").Header.Revision] = member.Clock.GetUtcNow();
            member.RunFor(time);
            if (writtenAt.TryGetValue(Math.Max(Catalog().Entries.Max(static each => each.Last.Revision), 1) + 1, out DateTimeOffset oldestMissing))
                waits.Add(member.Clock.GetUtcNow() - oldestMissing);
        }
    }

    [Fact]
    public void Small_entries_are_compressed_together()
    {
        using TestMember member = Started();
        member.RunFor(2 * Interval);
        const string Value = """{"kind":"Lease","apiVersion":"coordination.k8s.io/v1","spec":{"holderIdentity":"node-17","leaseDurationSeconds":40}}""";
        for (int i = 0; i < 500; i++)
            member.Put($"/registry/leases/{i}", Value);
        member.RunFor(Interval);
        Assert.Equal(501, Restored(default));
        long bytes = Catalog().Entries.Sum(name =>
        {
            using Stream content = Store.Read(name.ToString(), default);
            return content.Length;
        });
        Assert.InRange(bytes, 1, 500 * Value.Length / 4);
    }

    [Fact]
    public void After_a_restart_the_archive_goes_on_where_it_ended()
    {
        for (int life = 0; life < 3; life++)
        {
            using TestMember member = Started();
            member.Put("k", $"{life}");
            member.RunFor(2 * Interval);
            member.Put("after the last turn", "but before the stop");
        }

        ArchiveCatalog catalog = Catalog();
        Assert.Single(catalog.Bases);
        using Made made = Make(default);
        Assert.Equal(7, made.Store.CurrentRevision);
    }

    [Fact]
    public void New_leaders_continue_the_archive_without_a_gap()
    {
        TestCluster cluster = new() { Archive = Store };
        cluster.Members.ForEach(static member => member.Start());
        SeededRandom random = new(3);
        for (int i = 0; i < 6; i++)
        {
            ClusterMemberUnderTest leader = cluster.Leader;
            cluster.PutMany(leader, 40, $"before{i}-");
            cluster.RunFor(random.NextDouble() * 2 * Interval);
            leader.CutPower(random);
            cluster.PutMany(cluster.Leader, 40, $"after{i}-");
            leader.Start();
        }

        cluster.RunFor(2 * Interval);
        cluster.Settle();
        HashKVResponse hash = cluster.Run(cluster.Leader.Running.Maintenance.HashKv(new HashKVRequest(), cluster.Call));
        ArchiveCatalog catalog = Catalog();
        Assert.Equal(hash.HashRevision, Assert.Single(catalog.Windows()).To.Revision);
        Assert.Empty(Verify().Problems);
        using Made made = Make(new ArchiveTarget(hash.HashRevision, null));
        Assert.Equal(hash.Hash, made.Store.HashKv(0).Response!.Hash);
    }

    [Fact]
    public void While_theStore_is_away_the_member_serves_and_says_so()
    {
        FailingStore store = new(Store);
        using TestMember member = TestMember.Started(Disk, replace: environment => environment with { Archive = store });
        member.RunFor(2 * Interval);
        store.Fails = true;
        for (int i = 0; i < 5; i++)
        {
            member.Put("k", $"{i}");
            member.RunFor(Interval);
        }

        Assert.Single(member.Log.Lines, static line => line.Contains("failed to write to the archive", StringComparison.Ordinal));
        store.Fails = false;
        member.RunFor(2 * Interval);
        Assert.Single(member.Log.Lines, static line => line.Contains("writing to the archive again", StringComparison.Ordinal));
        using Made made = Make(new ArchiveTarget(4, null));
        Assert.Equal(4, made.Store.CurrentRevision);
    }

    [Fact]
    public void A_leader_whose_last_write_failed_reports_nothing_of_the_archive_as_a_follower()
    {
        FailingStore store = new(Store);
        TestCluster cluster = new() { Archive = store };
        cluster.Members.ForEach(static member => member.Start());
        ClusterMemberUnderTest first = cluster.Leader;
        cluster.RunFor(2 * Interval);
        store.Fails = true;
        cluster.Put(first, "k", "v");
        cluster.RunFor(Interval);
        Assert.Contains("tenet_archive_failing 1", first.Metrics);

        store.Fails = false;
        Assert.Null(cluster.Run(first.Running.Engine.Requests.Leadership.MoveAsync(new(cluster.FollowerOf(first).Id), default)));
        cluster.RunFor(Interval);
        Assert.Equal(
            [
                "tenet_archive_failing 0", "tenet_archive_last_copy_timestamp_seconds 0", "tenet_archive_last_proof_timestamp_seconds 0",
                "tenet_archive_last_success_timestamp_seconds 0", "tenet_archive_revision 0", "tenet_archive_writer 0",
            ],
            first.Metrics.Where(static line => line.StartsWith("tenet_archive_", StringComparison.Ordinal)));
    }

    [Fact]
    public void The_log_keeps_what_the_archive_lacks()
    {
        FailingStore store = new(Store);
        using TestMember member = TestMember.Started(
            Disk,
            static options => options with { SnapshotCount = 10 },
            replace: environment => environment with { Archive = store, WalSegmentBytes = 64_000 });
        member.RunFor(2 * Interval);
        store.Fails = true;
        string value = new('v', 8_000);
        for (int i = 0; i < 150; i++)
        {
            member.Put("k", value);
            member.RunFor(TimeSpan.FromSeconds(1));
        }

        Assert.InRange(Disk.List("/data/member/wal").Count, 15, 40);
        store.Fails = false;
        member.RunFor(2 * Interval);
        Assert.DoesNotContain(member.Log.Lines, static line => line.Contains("archiving the database anew", StringComparison.Ordinal));
        using Made made = Make(new ArchiveTarget(77, null));
        Assert.Equal(77, made.Store.CurrentRevision);
        member.RunFor(TimeSpan.FromMinutes(1));
        Assert.InRange(Disk.List("/data/member/wal").Count, 1, 6);
    }

    [Fact]
    public void A_changed_byte_is_noticed_in_any_object()
    {
        using (TestMember member = Started())
        {
            for (int i = 0; i < 3; i++)
            {
                member.Put("k", $"{i}");
                member.RunFor(Interval);
            }
        }

        SeededRandom random = new(5);
        IEnumerable<ObjectName> needed = Catalog().Entries.Where(each => each.Last.Index > Catalog().Bases[0].Last.Index).Concat(Catalog().Bases);
        foreach (string name in needed.SelectMany(static name => Enumerable.Repeat(name.ToString(), 60)))
        {
            using (Damage(name, random))
            {
                IOException failure = Assert.ThrowsAny<IOException>(() => Make(default).Dispose());
                Assert.Contains($"/archive/{name}", failure.Message);
            }
        }

        // The header has the version and the digest of the object before, so damage there could be taken for something else.
        string last = $"/archive/{Catalog().Entries[^1]}";
        for (int offset = 0; offset < 220; offset++)
        {
            Disk.FlipBit(last, offset, 1);
            Assert.Equal(last, Assert.Throws<Foundation.CorruptionException>(() => Make(default).Dispose()).File);
            Disk.FlipBit(last, offset, 1);
        }

        Make(default).Dispose();
    }

    [Fact]
    public void New_copies_of_the_database_leave_no_gap()
    {
        FailingStore store = new(Store);
        using TestMember member = Started(store, OftenCopied);
        for (int i = 0; i < 60; i++)
        {
            // The store is away while a copy is due.
            store.Fails = i is > 20 and < 35;
            member.RunFor(TimeSpan.FromSeconds(9));
            member.Put("k", $"{i}");
            member.RunFor(TimeSpan.FromSeconds(1));
        }

        ArchiveCatalog catalog = Catalog();
        Assert.InRange(catalog.Bases.Count, 6, 10);
        Assert.Equal(60, Assert.Single(catalog.Windows()).To.Revision);
        for (long revision = 2; revision <= 60; revision++)
        {
            using Made made = Make(new ArchiveTarget(revision, null));
            Assert.Equal(revision, made.Store.CurrentRevision);
        }
    }

    [Fact]
    public void A_busy_cluster_is_copied_more_often_so_that_a_restore_applies_few_entries()
    {
        using TestMember member = Started(Store, static options => options with { ArchiveCopyEntries = 1_000 });
        for (int i = 1; i <= 5_000; i++)
        {
            long revision = member.Put("k", "v").Header.Revision;
            if (i % 100 != 0)
                continue;
            member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = revision }, member.Call));
            member.RunFor(Interval);
        }

        RestoreWay way = Catalog().WaysTo(Catalog().End.Index).First();
        Assert.InRange(way.Last - way.Base.Last.Index, 0ul, 1_200ul);
        Assert.InRange(Catalog().Bases.Count, 4, 6);
        Assert.Equal(5_001, Assert.Single(Catalog().Windows()).To.Revision);
        Assert.Equal(5_001, Restored(default));
    }

    [Fact]
    public void The_progress_of_a_restore_tells_how_much_is_done()
    {
        using TestMember member = Started();
        member.RunFor(2 * Interval);
        foreach (int puts in (int[])[90, 10])
        {
            for (int i = 0; i < puts; i++)
                member.Put("k", "v");
            member.RunFor(Interval);
        }

        RecordedProgress progress = new();
        new ArchivedDatabase(Disk, NoLog.Instance, progress).Build(Objects, Catalog(), default, "/made", default);
        Assert.Equal(["megabytes copied 0/0", .. Enumerable.Range(1, 6).Select(static step => $"applying {16 * step}/100"), "applying 100/100"], progress.Lines.Distinct());
    }

    [Fact]
    public void Old_objects_are_deleted_and_the_rest_is_whole()
    {
        using TestMember member = Started(Store, static options => OftenCopied(options) with { ArchiveRetention = TimeSpan.FromMinutes(3) });
        for (int i = 0; i < 60; i++)
        {
            member.Put("k", $"{i}");
            member.RunFor(Interval);
        }

        RestoreWindow window = Assert.Single(Catalog().Windows());
        Assert.InRange(window.To.Time - window.From.Time, TimeSpan.FromMinutes(3), TimeSpan.FromMinutes(5));
        Assert.Empty(Verify().Problems);
    }

    [Fact]
    public void Old_copies_of_an_idle_cluster_are_deleted_too()
    {
        using TestMember member = Started(Store, static options => OftenCopied(options) with { ArchiveRetention = TimeSpan.FromMinutes(3) });
        member.Put("k", "v");
        member.RunFor(TimeSpan.FromMinutes(15));
        Assert.InRange(Catalog().Bases.Count, 3, 5);
        Assert.Equal(2, Restored(default));
    }

    [Fact]
    public void A_copy_with_the_wanted_revision_replaces_damaged_entries()
    {
        using TestMember member = Started(Store, OftenCopied);
        member.RunFor(2 * Interval);
        member.Put("k", "v");
        member.RunFor(TimeSpan.FromSeconds(70));
        using IDisposable damage = Damage(Catalog().Entries[^1].ToString(), new SeededRandom(3));
        Assert.Equal(2, Restored(new ArchiveTarget(2, null)));
    }

    [Fact]
    public void What_a_missing_object_had_is_refused_and_not_replaced_by_an_earlier_state()
    {
        using TestMember member = Started(Store, OftenCopied);
        List<DateTimeOffset> times = [];
        for (int i = 0; i < 20; i++)
        {
            member.Put("k", $"{i}");
            member.RunFor(TimeSpan.FromSeconds(1));
            times.Add(member.Clock.GetUtcNow());
            member.RunFor(Interval);
        }

        ObjectName lost = Catalog().Entries.First(static entries => entries.Last.Revision == 16);
        Store.Delete(lost.ToString(), default);
        Assert.EndsWith($"entry {lost.First} is missing", Assert.Single(Verify().Problems), StringComparison.Ordinal);

        // The next copy was made after revision 20.
        Assert.Equal(15, Restored(new ArchiveTarget(15, null)));
        Assert.Throws<ArchiveException>(() => Make(new ArchiveTarget(17, null)));
        Assert.Throws<ArchiveException>(() => Make(new ArchiveTarget(null, times[15])));
    }

    [Fact]
    public void Another_cluster_with_the_same_ID_leaves_the_archive_alone()
    {
        using (TestMember first = Started())
        {
            first.Put("k", "first");
            first.RunFor(2 * Interval);
        }

        IReadOnlyList<string> before = Store.List("", default);
        using TestMember second = TestMember.Started(new SimFileSystem(), seed: 7, replace: environment => environment with { Archive = Store });
        for (int i = 0; i < 20; i++)
        {
            second.Put("k", $"second {i}");
            second.RunFor(Interval / 2);
        }

        Assert.Single(second.Log.Lines, static line => line.Contains("give this cluster a --backup-url of its own", StringComparison.Ordinal));
        Assert.Equal(before, Store.List("", default));
    }

    [Fact]
    public void Another_cluster_stays_refused_when_its_log_no_longer_has_the_entry_to_compare()
    {
        using (TestMember first = Started())
        {
            first.Put("k", "first");
            first.RunFor(2 * Interval);
        }

        IReadOnlyList<string> before = Store.List("", default);
        using TestMember second = TestMember.Started(
            new SimFileSystem(), static options => options with { SnapshotCount = 10 }, seed: 7, replace: environment => environment with { Archive = Store, WalSegmentBytes = 16_000 });
        for (int i = 0; i < 200; i++)
        {
            second.Put("k", new string('v', 8_000));
            second.RunFor(TimeSpan.FromSeconds(1));
        }

        Assert.DoesNotContain("0000000000000000-0000000000000000.wal", second.Disk.List("/data/member/wal"));
        Assert.Equal(before, Store.List("", default));
    }

    [Fact]
    public void Whatever_aStore_throws_the_member_serves()
    {
        FailingStore store = new(Store) { Failure = new InvalidOperationException("the credentials have expired") };
        using TestMember member = Started(store);
        store.Fails = true;
        member.RunFor(2 * Interval);
        member.Put("k", "v");
        Assert.Single(member.Log.Lines, static line => line.Contains("the credentials have expired", StringComparison.Ordinal));
        store.Fails = false;
        member.RunFor(2 * Interval);
        Assert.Equal(2, Restored(default));
    }

    [Fact]
    public void An_object_that_was_written_to_a_directory_survives_a_power_failure()
    {
        Disk.SyncDirectory("/");
        byte[] content = [.. Enumerable.Range(0, 20_000).Select(static i => (byte)(1 + (i % 255)))];
        Store.Write("entries/object", stream => stream.Write(content), default);
        SeededRandom random = new(1);
        for (int i = 0; i < 50; i++)
        {
            using Stream stored = new DirectoryStore(Disk.Crash(random), "/archive").Read("entries/object", default);
            using MemoryStream found = new();
            stored.CopyTo(found);
            Assert.Equal(content, found.ToArray());
        }
    }

    [Fact]
    public void A_directory_that_is_missing_is_not_created()
    {
        Disk.DeleteDirectory("/archive");
        using TestMember member = Started();
        member.RunFor(2 * Interval);
        Assert.Single(member.Log.Lines, static line => line.Contains("/archive does not exist", StringComparison.Ordinal));
        Assert.False(Disk.DirectoryExists("/archive"));
    }

    [Fact]
    public void A_damaged_last_object_is_written_again_by_the_next_leader()
    {
        using (TestMember first = Started())
        {
            first.RunFor(2 * Interval);
            first.Put("k", "1");
            first.RunFor(2 * Interval);
        }

        using (Damage(Catalog().Entries[^1].ToString(), new SeededRandom(2)))
        {
            using TestMember second = Started();
            second.Put("k", "2");
            second.RunFor(2 * Interval);
            Assert.Single(Catalog().Windows());
            Assert.Equal(2, Restored(new ArchiveTarget(2, null)));
            Assert.Equal(3, Restored(default));
        }
    }

    [Fact]
    public void An_earlier_copy_of_the_database_replaces_a_damaged_one()
    {
        using TestMember member = Started(Store, OftenCopied);
        for (int i = 0; i < 20; i++)
        {
            member.Put("k", $"{i}");
            member.RunFor(Interval);
        }

        Assert.InRange(Catalog().Bases.Count, 3, 5);
        using IDisposable last = Damage(Catalog().Bases[^1].ToString(), new SeededRandom(3));
        using IDisposable earlier = Damage(Catalog().Bases[^2].ToString(), new SeededRandom(4));
        Assert.Equal(20, Restored(new ArchiveTarget(20, null)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(400)]
    [Trait("Run", "Long")]
    public void A_clock_that_is_wrong_for_a_while_deletes_no_history(int putsPerInterval)
    {
        Func<MemberOptions, MemberOptions> configure = static options => OftenCopied(options) with { ArchiveRetention = TimeSpan.FromMinutes(5), ArchiveCopyEntries = 500 };
        DateTimeOffset now;
        using (TestMember member = Started(Store, configure))
        {
            for (int i = 0; i < 40; i++)
            {
                long revision = Enumerable.Range(0, putsPerInterval).Max(_ => member.Put("k", $"{i}").Header.Revision);
                member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = revision }, member.Call));
                member.RunFor(Interval);
            }

            now = member.Clock.GetUtcNow();
        }

        int copies = Catalog().Bases.Count;
        using TestMember ahead = new(Disk, configure, clock: new VirtualClock(now.AddDays(8)), replace: environment => environment with { Archive = Store });
        ahead.Run(ahead.Member.Ready);
        ahead.RunFor(2 * Interval);
        Assert.True(Catalog().Bases[^1].Last.Time > now.AddDays(7), "there is no new copy");
        if (putsPerInterval == 1)
            Assert.InRange(Catalog().Bases.Count, copies, copies + 1);

        // Of five copy intervals, one is that of the wrong time, and the last one before it has only begun.
        Assert.InRange(now - Catalog().Bases[0].Last.Time, TimeSpan.FromMinutes(3), TimeSpan.FromMinutes(7));
    }
}
