using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.Support;
using Tenet.Wal;
using static Tenet.Server.Tests.SelfHealing.Harm;

namespace Tenet.Server.Tests.SelfHealing;

/// <summary>A member heals on disks of its own, and leaves other programs' files there alone.</summary>
public sealed class MountPointTests
{
    private const string Own = "/log";
    private const string Inside = "/data/member/wal";
    private const string FirstSegment = "0000000000000000-0000000000000000.wal";

    [Theory]
    [InlineData(Own)]
    [InlineData(Inside)]
    public void The_log_stays_on_its_disk_and_only_the_newest_three_damaged_ones_are_kept(string log)
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest damaged = OnMounts(cluster, log);
        string[] old = ["19900101T000000Z", "19900102T000000Z", "19900103T000000Z"];
        foreach (string directory in old.Append("kept").SelectMany(time => new[] { $"/data/member.damaged-{time}", $"{log}/wal.damaged-{time}" }))
        {
            damaged.Disk.CreateDirectory(directory);
            damaged.Disk.WriteFile($"{directory}/{FirstSegment}", "old"u8);
        }

        byte[] segment = Read(damaged.Disk, $"{log}/{FirstSegment}");
        RequireHeals(cluster, damaged, keepsId: false);
        RequireInPlace(damaged, log);
        string time = damaged.Copies[^2]["member.damaged-".Length..];
        string[] kept = [.. old[1..], time, "kept"];
        Assert.Equal(kept.Select(static each => $"member.damaged-{each}"), damaged.Copies);
        Assert.Equal(kept.Select(static each => $"wal.damaged-{each}"), damaged.Disk.List(log).Where(static name => name.StartsWith("wal.", StringComparison.Ordinal)));
        Assert.Equal(segment, Read(damaged.Disk, $"{log}/wal.damaged-{time}/{FirstSegment}"));
        Assert.True(damaged.Disk.FileExists($"/data/member.damaged-{time}/snap/db"));
        damaged.Stop();
        RequireHeals(cluster, damaged, keepsId: true);
    }

    [Fact]
    public void A_member_directory_that_cannot_be_set_aside_is_named_before_the_member_is_replaced()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        ulong id = damaged.Id;
        DamageLog(damaged);
        damaged.Disk.Mount("/data/member");
        Assert.Contains("/data/member is a mount point", Ends(damaged).Message, StringComparison.Ordinal);
        Assert.NotNull(cluster.Leader.Running.Peers.Members.Find(id));

        // What the message says.
        foreach (string path in damaged.Disk.List("/data/member").Except(["lost+found"]).Select(static name => $"/data/member/{name}"))
        {
            damaged.Disk.DeleteDirectory(path);
            damaged.Disk.DeleteFile(path);
        }

        RequireHeals(cluster, damaged, keepsId: false);
    }

    [Theory]
    [InlineData(Own)]
    [InlineData(Inside)]
    [Trait("Run", "Long")]
    public void Power_may_fail_at_any_step_of_the_replacement(string log)
    {
        int cuts = 0;
        for (bool isCut = true; isCut; cuts++)
        {
            TestCluster cluster = Filled(seed: (ulong)cuts + 1);
            ClusterMemberUnderTest damaged = OnMounts(cluster, log);
            ulong before = damaged.Id;
            Waits(damaged);
            PowerCut power = new PowerCut(cuts + 1, new SeededRandom((ulong)cuts)).On(damaged.Disk);
            damaged.Disk.Faults = power;
            Record.Exception(damaged.Start);
            isCut = power.Crashed is not null;
            damaged.CutPower(power.Crashed ?? damaged.Disk.Clone());
            damaged.Heal();
            RequireHeals(cluster, damaged, keepsId: true);
            Assert.NotEqual(before, damaged.Id);
            RequireInPlace(damaged, log);
            Assert.Contains(new LogDirectory(damaged.Disk, log).Damaged, static aside => aside.HasLog);
            Assert.False(damaged.Disk.DirectoryExists($"{log}/wal.leaving"));
        }

        Assert.InRange(cuts, 20, 200);
    }

    /// <summary>Stops a follower, damages its log, and gives its data directory and its log a disk each.</summary>
    private static ClusterMemberUnderTest OnMounts(TestCluster cluster, string log)
    {
        ClusterMemberUnderTest member = cluster.FollowerOf(cluster.Leader);
        DamageLog(member);
        SimFileSystem disk = member.Disk;
        if (log == Own)
        {
            disk.Rename(Inside, log);
            member.Options = member.Options with { WalDirectory = log };
        }

        disk.WriteFile($"{log}/table", "rows"u8);
        disk.Mount("/data");
        disk.Mount(log);
        return member;
    }

    private static void RequireInPlace(ClusterMemberUnderTest member, string log)
    {
        Assert.True(((IFileSystem)member.Disk).IsMountPoint(log));
        Assert.True(WriteAheadLog.Exists(member.Disk, log));
        Assert.Equal("rows"u8.ToArray(), Read(member.Disk, $"{log}/table"));
    }
}
