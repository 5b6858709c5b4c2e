using Google.Protobuf;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.Support;
using Tenet.State.Apply;

namespace Tenet.Server.Tests.Times;

/// <summary>Who made a revision, when, and with which entry. A member may not know, but it must not be wrong.</summary>
public sealed class AuthorTests
{
    private const string JournalPath = "/data/member/journal";
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly VirtualClock _clock = new();

    [Fact]
    public void Every_member_names_the_certificate_and_tells_an_expiry_from_a_revocation()
    {
        TestCluster cluster = TestCluster.Started(configure: static options => options with { ClientCertAuth = true });
        Member follower = cluster.FollowerOf(cluster.Leader).Running;
        using TestCall root = new() { Name = "root" };
        for (int lease = 1; lease <= 3; lease++)
        {
            cluster.Run(follower.Lease.LeaseGrant(new LeaseGrantRequest { ID = lease, TTL = 2 }, root));
            cluster.Run(follower.Kv.Put(TestMember.PutRequest($"k{lease}", "v", lease), lease == 3 ? cluster.Call : root));
        }

        cluster.Run(follower.Lease.LeaseRevoke(new LeaseRevokeRequest { ID = 1 }, root));
        cluster.Run(follower.Lease.LeaseRevoke(new LeaseRevokeRequest { ID = 2 }, cluster.Call));
        cluster.RunFor(5 * Second);
        Assert.All(cluster.Members, member => Assert.Equal(["root", "root", "Anonymous", "root", "Anonymous", "LeaseExpired"], Changes(cluster, member).Authors));
    }

    [Theory]
    [InlineData("4a020801a206020807f2c60e0103", "LeaseExpired ")]
    [InlineData("22030a016ba206020807f2c60e03026369", "Named ci")]
    [InlineData("22030a016ba206020807f2c60e0109", "Unknown ")]
    [InlineData("22030a016ba206020807", "Unknown ")]
    [InlineData("4a020801a206020807", "LeaseEnded ")]
    [InlineData("4a020801a2060808071204726f6f74", "LeaseEnded ")]
    [InlineData("4a020801a206050807120175", "Named u")]
    public void Stored_entries_keep_their_authors(string entry, string expected)
    {
        byte[] data = Convert.FromHexString(entry);
        EntryAuthor author = EntryAuthor.Of(EntryDecoder.Decode(data, 1)!, data, admitsByCertificate: true);
        Assert.Equal(expected, $"{author.Kind} {author.Name}");
    }

    [Fact]
    public void A_time_gives_what_was_applied_before_it_with_changes_of_users()
    {
        TestMember first = Start(new SimFileSystem());
        Put(first, "a", "good");
        ulong good = first.Member.Engine.State.AppliedIndex;
        long beforeRole = Pause(first);
        first.Run(first.Member.Auth.RoleAdd(new AuthRoleAddRequest { Name = "r" }, first.Call));
        long afterRole = Pause(first);
        Put(first, "a", "bad");
        long quiet = Pause(first);
        first.Dispose();
        _clock.Advance(Second);

        using TestMember member = Start(first.Disk);
        RevisionAtResponse bad = member.Run(member.Member.CallAsync(Routes.RevisionAt, new RevisionAtRequest { Revision = 3 }, member.Call));
        Assert.Equal((good + 2, ChangeList.Of(member, ChangeList.Request()).Revisions[1].UnixNanos), (bad.Entry, bad.UnixNanos));
        Assert.Equal((2, good, beforeRole), At(member, beforeRole));
        Assert.Equal((2, good + 1, afterRole), At(member, afterRole));
        Assert.Equal((2, good + 1, bad.UnixNanos), At(member, bad.UnixNanos + 500_000));
        Assert.Equal((3, good + 2, quiet), At(member, quiet));
        Assert.Equal((3, 0UL, quiet + 500_000_000), At(member, quiet + 500_000_000));
    }

    [Fact]
    public void Authors_that_a_crash_has_lost_are_found_again_where_they_are_certain()
    {
        using TestMember first = Start(new SimFileSystem());
        Put(first, "saved", "1");
        first.RunFor(11 * Second);
        first.Stalled = "times";
        PutIfAbsent(first, "refused", "k");
        Put(first, "stored", "2");
        PutIfAbsent(first, "winner", "lock");
        PutIfAbsent(first, "loser", "lock");
        Put(first, "stored too", "3");
        first.RunFor(10 * Second);
        Put(first, "only logged", "4");

        using TestMember member = Start(first.Disk.Crash(new SeededRandom(1)));
        Assert.Equal(["saved", "stored", "Unknown", "stored too", "only logged"], Authors(member));
    }

    [Theory]
    [InlineData(1_000, "common", "second", "second")]
    [InlineData(2, "Unknown", "Unknown", "Unknown")]
    public void Data_that_was_put_back_and_continued_by_another_program_gets_no_old_authors(ulong snapshotCount, params string[] expected)
    {
        SimFileSystem disk = new();
        Write(disk, keepsTimes: true, "common");
        SimFileSystem copy = disk.Crash(new SeededRandom(1));
        Write(disk, keepsTimes: true, "first", "first");
        Write(copy, keepsTimes: false, "second", "second");
        WholeFile.Write(copy, JournalPath, WholeFile.Read(disk, JournalPath)!);

        using TestMember member = Start(copy);
        Put(member, "new", "v");
        Assert.Equal([.. expected, "new"], Authors(member));

        void Write(SimFileSystem to, bool keepsTimes, params string[] names)
        {
            using TestMember writer = Start(to, keepsTimes, snapshotCount);
            foreach (string name in names)
                Put(writer, name, "v");
            writer.RunFor(Second);
        }
    }

    [Fact]
    public void A_full_disk_loses_no_author()
    {
        TestMember first = Start(new SimFileSystem(), snapshotCount: 2);
        Put(first, "a", "v");
        first.RunFor(Second / 2);
        first.Disk.CapacityBytes = first.Disk.OccupiedBytes;
        first.RunFor(2 * Second);
        Assert.Equal(["a"], Authors(first));
        first.Disk.CapacityBytes = long.MaxValue;
        Put(first, "b", "v");
        first.Dispose();
        using TestMember member = Start(first.Disk);
        Assert.Equal(["a", "b"], Authors(member));
    }

    [Fact]
    public void A_time_that_the_clock_shows_again_means_the_later_state()
    {
        using TestMember member = Start(new SimFileSystem());
        member.RunFor(10 * Second);
        long twice = Pause(member);
        Put(member, "a", "v");
        _clock.WallOffset = -5 * Second;
        member.RunFor(7 * Second);
        Assert.Equal(2, At(member, twice).Revision);
        RevisionChanges change = Assert.Single(ChangeList.Of(member, ChangeList.Request()).Revisions);
        Assert.Equal(("a", 0), (change.Author.Name, change.UnixNanos));
    }

    [Fact]
    public void Power_cuts_and_snapshots_give_no_wrong_author_or_entry() => RunFaults(1);

    [Fact]
    [Trait("Run", "Long")]
    public void Nor_do_they_with_other_seeds() => Assert.All(Enumerable.Range(2, 40), static seed => RunFaults((ulong)seed));

    private static void RunFaults(ulong seed)
    {
        SeededRandom random = new(seed);
        TimeSpan? interval = seed % 2 == 0 ? null : Second / 10;
        TestCluster cluster = TestCluster.Started(
            configure: options => options with { ClientCertAuth = true, SnapshotCount = 15, SnapshotCatchUpEntries = 3, FixedBatchInterval = interval }, seed: seed);
        List<(string Author, ulong Entry, long After, ClusterMemberUnderTest? Absent)> writes = [];
        for (int round = 0; round < 4; round++)
        {
            cluster.RunFor(random.Next(4) * Second);
            Write(absent: null);

            // The victim must know that the last write is committed: from its database, or else from its log, which takes a second.
            if (interval is null)
                cluster.RunFor(Second);
            ClusterMemberUnderTest victim = cluster[random.Next(3)];
            victim.CutPower(random);
            cluster.Settle();
            Write(victim);
            victim.Start();
            cluster.Settle();
        }

        foreach (ClusterMemberUnderTest member in cluster.Members)
        {
            cluster.Network.Kind = Peers.PeerKind.Tenet;
            Assert.Equal(writes.Select(static write => write.Author), Changes(cluster, member).Authors);
            Assert.Equal(writes.Select(static write => write.Entry), writes.Select((_, i) => Ask(member, new() { Revision = i + 2 })!.Entry));

            // Beside older members, each has only its own records.
            cluster.Network.Kind = Peers.PeerKind.OlderTenet;
            ChangeList own = Changes(cluster, member);
            string[] authors = own.Authors;
            Assert.Equal(authors.Contains("Unknown"), own.Responses[^1].Lack.StartsWith("no answer came from ", StringComparison.Ordinal));
            Assert.Equal(writes.Select((write, i) => write.Absent == member && authors[i] == "Unknown" ? "Unknown" : write.Author), authors);
            foreach ((int i, var write) in writes.Index())
            {
                Assert.Equal(authors[i] == "Unknown" ? 0 : write.Entry, Ask(member, new() { Revision = i + 2 })!.Entry);
                if (Ask(member, new() { Moment = new Moment { UnixNanos = write.After } }) is { } state && state.UnixNanos == write.After)
                    Assert.Equal((i + 2, state.Entry == 0 ? 0 : write.Entry), (state.Revision, state.Entry));
            }
        }

        void Write(ClusterMemberUnderTest? absent)
        {
            for (int left = random.Next(25); left >= 0; left--)
            {
                using TestCall call = new() { Name = $"client{random.Next(20)}" };
                cluster.Run(cluster.Leader.Running.Kv.Put(TestMember.PutRequest("k", $"{random.Next(2)}"), call));
                cluster.RunFor(Second / 8);
                writes.Add((call.Name, cluster.Leader.State.AppliedIndex, UnixNanos.Of(cluster.Clock.GetUtcNow()), absent));
            }
        }

        RevisionAtResponse? Ask(ClusterMemberUnderTest member, RevisionAtRequest request)
        {
            try
            {
                return cluster.Run(member.Running.CallAsync(Routes.RevisionAt, request, cluster.Call));
            }
            catch (RefusalException refusal) when (refusal.Error.Code == StatusCode.OutOfRange)
            {
                return null;
            }
        }
    }

    private static ChangeList Changes(TestCluster cluster, ClusterMemberUnderTest member) => cluster.Run(new ChangeList().ReadAsync(member.Running, ChangeList.Request()));

    private static string[] Authors(TestMember member) => ChangeList.Of(member, ChangeList.Request()).Authors;

    private static void Put(TestMember member, string author, string value)
    {
        using TestCall call = new() { Name = author };
        member.Run(member.Member.Kv.Put(TestMember.PutRequest("k", value), call));
    }

    private static void PutIfAbsent(TestMember member, string author, string key)
    {
        using TestCall call = new() { Name = author };
        Compare absent = new() { Key = ByteString.CopyFromUtf8(key), Version = 0 };
        member.Run(member.Member.Kv.Txn(new TxnRequest { Compare = { absent }, Success = { new RequestOp { RequestPut = TestMember.PutRequest(key, "held") } } }, call));
    }

    /// <returns>The middle of the pause.</returns>
    private static long Pause(TestMember member)
    {
        member.RunFor(Second / 10);
        return UnixNanos.Of(member.Clock.GetUtcNow() - Second / 20);
    }

    private static (long Revision, ulong Entry, long Time) At(TestMember member, long time)
    {
        RevisionAtResponse state = member.Run(member.Member.CallAsync(Routes.RevisionAt, new RevisionAtRequest { Moment = new Moment { UnixNanos = time } }, member.Call));
        return (state.Revision, state.Entry, state.UnixNanos);
    }

    private TestMember Start(SimFileSystem disk, bool keepsTimes = true, ulong snapshotCount = 1_000)
    {
        TestMember member = new(
            disk, options => options with { ClientCertAuth = true, SnapshotCount = snapshotCount }, clock: _clock, replace: environment => environment with { KeepsTimes = keepsTimes });
        member.Run(member.Member.Ready);
        return member;
    }
}
