using System.Buffers.Binary;
using System.Text;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Tests.Cluster;
using Tenet.State.Backends;

namespace Tenet.Server.Tests.SelfHealing;

/// <summary>What befalls members in the tests of healing, and what must hold afterwards.</summary>
internal static class Harm
{
    public const string LogFile = "/data/member/wal/0000000000000000-0000000000000000.wal";
    public const string Database = "/data/member/snap/db";
    public const string Report = "/data/damaged.json";

    /// <summary>A cluster with 40 keys and two large values, each on pages of its own. Its members have been connected for a while.</summary>
    public static TestCluster Filled(int count = 3, Func<MemberOptions, MemberOptions>? configure = null, ulong seed = 1)
    {
        TestCluster cluster = TestCluster.Started(count, configure, seed);
        foreach (string key in new[] { "a", "b" })
        {
            cluster.Put(cluster.Leader, key, $"MARK-{key}{new string('.', 3_000)}");
            for (int i = 0; i < 4; i++)
                cluster.Put(cluster.Leader, $"fill-{key}{i}", new string('.', 3_000));
        }

        cluster.PutMany(cluster.Leader, 40);
        cluster.CommitDatabases();
        cluster.RunFor(TimeSpan.FromSeconds(6));
        return cluster;
    }

    /// <summary>Adds voters one by one. Each is told only of those before it.</summary>
    public static void Grow(TestCluster cluster, int count)
    {
        while (cluster.Members.Count < count)
        {
            ClusterMemberUnderTest added = cluster.Newcomer(isLearner: false).Member;
            cluster.Run(cluster[0].Running.Cluster.MemberAdd(new() { PeerURLs = { added.Options.AdvertisePeerUrls } }, cluster.Call));
            added.Heal();
            cluster.RunFor(TimeSpan.FromSeconds(6));
        }
    }

    /// <summary>Flips a bit in a value of the database.</summary>
    public static void Rot(ClusterMemberUnderTest member, string key = "a") => Places(member, key).ForEach(at => member.Disk.FlipBit(Database, at, 5));

    /// <summary>Changes a value and all its checksums, as a fault of memory would before the value is stored.</summary>
    public static void Miswrite(ClusterMemberUnderTest member, string key = "a")
    {
        MiswritePage(member, key);
        Backend backend = member.Running.Engine.Data.Backend;
        RecordTable table = new();
        using BackendRead read = backend.OpenRead();
        for (BackendCursor cursor = read.Scan(Bucket.Key, []); cursor.MoveNext();)
            table.Add(RecordRow.Of(RecordSummary.Of(cursor.Key, cursor.Value, backend.Path).Revision, cursor.Value));
        backend.Keep(table);
    }

    /// <summary>Changes a value and corrects the checksum of its page, as a fault of memory would in a commit.</summary>
    public static void MiswritePage(ClusterMemberUnderTest member, string key = "a")
    {
        List<int> places = Places(member, key);
        Rot(member, key);
        byte[] content = Read(member.Disk, Database);
        using IFile file = member.Disk.Open(Database, FileOpenMode.Existing, FileAccess.ReadWrite);
        foreach (int at in places)
        {
            int start = at / 4096 * 4096;
            while (BinaryPrimitives.ReadInt64LittleEndian(content.AsSpan(start)) != start / 4096)
                start -= 4096;
            int end = start + 4096 * (1 + BinaryPrimitives.ReadInt32LittleEndian(content.AsSpan(start + 12)));
            file.Write(BitConverter.GetBytes(Crc32C.Compute(content.AsSpan(start, end - 8 - start))), end - 4);
        }

        file.Sync();
    }

    public static void DamageLog(ClusterMemberUnderTest member)
    {
        member.Stop();
        member.Disk.FlipBit(LogFile, 1000, 3);
    }

    public static void LoseDisk(ClusterMemberUnderTest member, InitialClusterState state = InitialClusterState.Existing)
    {
        member.CutPower(new SimFileSystem());
        member.Options = member.Options with { InitialClusterState = state };
    }

    /// <summary>The first followers confirm some writes. Then they are down, with their disks from before.</summary>
    public static List<ClusterMemberUnderTest> RollBack(TestCluster cluster, int count, int writes = 20)
    {
        List<ClusterMemberUnderTest> followers = [.. Enumerable.Range(0, count).Select(i => cluster.FollowerOf(cluster.Leader, i))];
        cluster.Put(cluster.Leader, "acknowledged", "no");
        SimFileSystem[] disks = [.. followers.Select(static member => member.Disk.Clone())];
        cluster.PutMany(cluster.Leader, writes);
        cluster.Put(cluster.Leader, "acknowledged", "yes");
        cluster.RunFor(TimeSpan.FromMilliseconds(200));
        for (int i = 0; i < count; i++)
            followers[i].CutPower(disks[i]);
        return followers;
    }

    public static byte[] Read(SimFileSystem disk, string path)
    {
        using IFile file = disk.Open(path, FileOpenMode.Existing, FileAccess.Read);
        byte[] content = new byte[file.Length];
        file.Read(content, 0);
        return content;
    }

    public static void Write(SimFileSystem disk, string path, byte[] content)
    {
        using IFile file = disk.Open(path, FileOpenMode.Truncate, FileAccess.ReadWrite);
        file.Write(content, 0);
        file.Sync();
    }

    /// <summary>A start that fails, and has to be repeated.</summary>
    public static MemberStartException Waits(ClusterMemberUnderTest member)
    {
        MemberStartException waits = Assert.Throws<MemberStartException>(member.Start);
        Assert.True(waits.HealsOnNextStart, waits.Message);
        return waits;
    }

    /// <summary>Supervises the member until a start fails for good.</summary>
    public static MemberStartException Ends(ClusterMemberUnderTest member) => Assert.Throws<MemberStartException>(member.Heal);

    public static void Remove(TestCluster cluster, ulong id) => cluster.Run(cluster.Leader.Running.Cluster.MemberRemove(new MemberRemoveRequest { ID = id }, cluster.Call));

    public static ulong Add(TestCluster cluster, ClusterMemberUnderTest member, bool isLearner = false) =>
        cluster.Run(cluster.Leader.Running.Cluster.MemberAdd(new MemberAddRequest { PeerURLs = { member.Options.AdvertisePeerUrls }, IsLearner = isLearner }, cluster.Call)).Member.ID;

    public static void MakeLeader(TestCluster cluster, ClusterMemberUnderTest member)
    {
        if (cluster.Leader != member)
            Assert.Null(cluster.Run(cluster.Leader.Running.Engine.Requests.Leadership.MoveAsync(new(member.Id), default)));
    }

    public static string ValueAt(TestCluster cluster, ClusterMemberUnderTest member, string key = "a") => cluster.Get(member, key, serializable: true)![..6];

    public static IReadOnlyList<string> StatusErrors(TestCluster cluster, ClusterMemberUnderTest member) =>
        cluster.Run(member.Running.Maintenance.Status(new StatusRequest(), cluster.Call)).Errors;

    /// <summary>The member heals. Then all members are voters and agree, and there is no alarm and no report.</summary>
    public static void RequireHeals(TestCluster cluster, ClusterMemberUnderTest member, bool keepsId)
    {
        ulong before = member.Id;
        member.Heal();
        cluster.RunUntil(() => member.Running.Status.Alarms.Count == 0 && !member.Disk.FileExists(Report), "the healing ends");
        cluster.Put(member, "through", member.Name);
        cluster.Settle();
        Assert.Equal(keepsId, member.Id == before);
        Assert.Equal(cluster.Members.Select(static each => each.Id).Order(), cluster.Leader.Running.Peers.Members.Voters);
        Assert.Equal(member.Name, cluster.Leader.Running.Peers.Members.Find(member.Id)!.Name);
        Assert.Equal("MARK-a", ValueAt(cluster, member));
    }

    private static List<int> Places(ClusterMemberUnderTest member, string key)
    {
        byte[] content = Read(member.Disk, Database);
        byte[] mark = Encoding.ASCII.GetBytes($"MARK-{key}");
        List<int> places = [.. Enumerable.Range(0, content.Length).Where(at => content.AsSpan(at).StartsWith(mark))];
        Assert.NotEmpty(places);
        return places;
    }
}
