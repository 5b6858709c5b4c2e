using Google.Protobuf;
using Tenet.Archive;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Offline.Archives;
using Tenet.Offline.Output;
using Tenet.Offline.Snapshots;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Archive;
using Tenet.Server.Startup;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Archiving;

/// <summary>Restored clusters go on at the address of the one that they come from.</summary>
public sealed class TimelineTests : ArchiveTestBase
{
    private static readonly Func<MemberOptions, MemberOptions> ShortDays = static options => OftenCopied(options) with { ArchiveRetention = TimeSpan.FromMinutes(3) };

    [Fact]
    public async Task Old_timelines_expire_and_a_stranger_stays()
    {
        using (TestMember stranger = TestMember.Started(
            new SimFileSystem(), static options => options with { InitialClusterToken = "stranger" }, replace: environment => environment with { Archive = Store }))
        {
            PutSpaced(stranger, "stranger");
        }

        string strange = Catalog().Cluster;
        TestMember first = Started(Store, ShortDays);
        PutSpaced(first, "first");
        first.Dispose();
        TestMember second = await RestoredAsync(first, "restored-1");
        PutSpaced(second, "second");
        second.Dispose();
        using TestMember third = await RestoredAsync(second, "restored-2");
        PutSpaced(third, Values(12));
        Assert.Equal([.. new[] { strange, Id(first), Id(second), Id(third) }.Order()], Clusters());

        third.RunFor(TimeSpan.FromMinutes(4));
        Assert.Equal([.. new[] { strange, Id(third) }.Order()], Clusters());
        Assert.Empty(Status(third).Problems);
    }

    [Fact]
    public async Task Changes_and_points_follow_the_line_of_restores_and_leave_out_what_was_abandoned()
    {
        TestMember first = Started();
        first.RunFor(Interval);
        DateTimeOffset time = PutSpaced(first, "a", "b", "ruined")[1];
        first.Dispose();
        TestMember second = await RestoredAsync(first, "restored-1", new(3, null));
        PutSpaced(second, "c", "ruined");
        second.Dispose();
        using TestMember third = await RestoredAsync(second, "restored-2", new(1_004, null));
        PutSpaced(third, "d", "e");
        long last = third.Member.Engine.Data.Store.CurrentRevision;
        third.Run(third.Member.Kv.Compact(new CompactionRequest { Revision = last - 1 }, third.Call));

        string[] all = ["2 k ->a", "3 k a>b", "1004 k b>c", $"{last - 1} k c>d", $"{last} k d>e"];
        Assert.Equal(all, ChangeList.Of(third, ChangeList.Request(1)).Events);
        Assert.Equal(all[2..3], ChangeList.Of(third, ChangeList.Request(500, 1_500)).Events);
        List<string> backwards = [];
        for (long until = last; until > 1;)
        {
            ChangeList older = ChangeList.Of(third, ChangeList.Request(0, until));
            backwards.InsertRange(0, older.Events);
            Assert.InRange(older.Responses[^1].AfterRevision, 1, until - 1);
            until = older.Responses[^1].AfterRevision;
        }

        Assert.Equal(all, backwards);
        ulong timeline = first.Member.Engine.Local.ClusterId;
        IReadOnlyList<ArchivedRangeResponse> keys = Read(new() { Revision = 3, Timeline = timeline });
        IReadOnlyList<ArchivedRangeResponse> point = Read(new() { Moment = new Moment { UnixNanos = UnixNanos.Of(time) }, IsPointOnly = true });
        Assert.Equal("b", Assert.Single(keys.Concat(point).SelectMany(static each => each.Kvs)).Value.ToStringUtf8());
        Assert.NotEqual(0UL, keys[^1].Entry);
        Assert.Equal((timeline, 3, keys[^1].Entry, UnixNanos.Of(time)), (point[^1].Timeline, point[^1].Revision, point[^1].Entry, point[^1].UnixNanos));
        foreach ((long revision, ulong of) in new[] { (4L, timeline), (last, timeline), (3L, 7UL) })
            Assert.Equal(StatusCode.OutOfRange, Assert.Throws<RefusalException>(() => Read(new() { Revision = revision, Timeline = of, IsPointOnly = true })).Error.Code);

        IReadOnlyList<ArchivedRangeResponse> Read(ArchivedRangeRequest request)
        {
            CollectingWriter<ArchivedRangeResponse, ArchivedRangeResponse> responses = new(static each => each);
            request.Key = ByteString.CopyFromUtf8("k");
            third.Run(third.Member.CallAsync(Routes.ArchivedRange, request, responses, third.Call));
            return responses.Items;
        }
    }

    [Fact]
    public async Task A_restored_cluster_is_the_newest_only_while_the_original_stays_silent()
    {
        using TestMember original = Started();
        PutSpaced(original, "before");
        using TestMember drill = await RestoredAsync(original, "drill");
        PutSpaced(drill, "drill");
        Assert.Equal("k=drill", Keys(default));

        PutSpaced(original, "real");
        Assert.Contains("choose one with --cluster", Assert.Throws<ArchiveException>(() => Make(default)).Message, StringComparison.Ordinal);
        original.RunFor(TimeSpan.FromMinutes(11));
        PutSpaced(original, "later");
        Assert.Equal("k=later", Keys(default));
    }

    [Fact]
    public async Task A_restored_cluster_reads_its_parents_past_but_not_what_the_parent_wrote_after_the_restored_state()
    {
        using TestMember original = Started();
        List<DateTimeOffset> times = PutSpaced(original, "a", "b", "abandoned", "abandoned too");
        using TestMember restored = await RestoredAsync(original, "restored-1", new ArchiveTarget(3, null));
        PutSpaced(restored, "c", "d");

        Assert.Equal("2: k=a", await PastAsync(restored, new(2, null)));
        Assert.Equal("3: k=b", await PastAsync(restored, new(3, null)));
        Assert.Equal("3: k=b", await PastAsync(restored, new(null, times[1])));
        Assert.Equal("1004: k=c", await PastAsync(restored, new(1004, null)));
        foreach (ArchiveTarget target in new ArchiveTarget[] { new(4, null), new(500, null), new(null, times[2]) })
            Assert.Contains("not in the history of this cluster", (await Assert.ThrowsAsync<PastLackException>(() => PastAsync(restored, target))).Message, StringComparison.Ordinal);
    }

    private static string Id(TestMember member) => HexId.Text(member.Member.Engine.Local.ClusterId);

    private string[] Clusters() => [.. Store.List("", default).Select(static name => name.Split('/')[0]).Distinct()];

    /// <summary>Restores a state of a member's cluster to a new disk, and starts it.</summary>
    private async Task<TestMember> RestoredAsync(TestMember source, string token, ArchiveTarget target = default)
    {
        SimFileSystem disk = new();
        InitialMap map = InitialMap.Of(TestMember.Options.InitialCluster, "n1", token);
        using ArchiveReader archive = new(Objects, disk, Id(source), NoLog.Instance, default);
        MomentResolver resolver = new(archive, "/db", NoProgress.Instance);
        RestorePlan plan = new(archive, resolver, target, HexId.Text(map.ClusterId), members: 1, bump: 1_000);
        ArchivePoint state = resolver.Build(plan.Source, target).State;
        string url = TestMember.Options.AdvertisePeerUrls[0];
        await new SnapshotRestore(disk, NoLog.Instance, NoProgress.Instance).RunAsync(new RestoreOptions
        {
            Snapshot = "/db",
            DataDirectory = "/data",
            Name = "n1",
            InitialCluster = $"n1={url}",
            AdvertisePeerUrls = url,
            InitialClusterToken = token,
            SkipHashCheck = true,
            RevisionBump = 1_000,
            Origin = plan.Confirm(state, source.Clock.GetUtcNow(), NoLog.Instance),
        });
        TestMember member = new(disk, ShortDays, clock: new VirtualClock(source.Clock.GetUtcNow()), replace: environment => environment with { Archive = Store });
        member.Run(member.Member.Ready);
        return member;
    }
}
