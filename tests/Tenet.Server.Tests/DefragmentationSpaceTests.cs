using Tenet.Foundation.Files.Simulation;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

public sealed class DefragmentationSpaceTests
{
    private readonly SimFileSystem _disk = new();

    [Fact]
    public void A_copy_that_does_not_fit_is_refused_with_both_sizes()
    {
        using TestMember member = Filled(keys: 20, valueBytes: 100_000, keepEvery: 1);
        Leave(1_500_000);
        EtcdError refusal = member.Refused(() => member.Member.Maintenance.Defragment(new(), member.Call));
        Assert.Matches("database needs .* MB free in /data/member/snap, and there are 1.5 MB", refusal.Message);
        AssertGoesOn(member);
    }

    [Fact]
    public void A_copy_gives_up_when_others_take_the_space()
    {
        using TestMember member = Filled(keys: 20, valueBytes: 100_000, keepEvery: 1);
        long before = _disk.OccupiedBytes;
        Task copy = member.Member.Maintenance.Defragment(new(), member.Call).AsTask();
        member.RunUntil(() => _disk.OccupiedBytes > before + 500_000);
        Leave(1_000_000);
        Assert.Contains("was given up", Assert.Throws<RefusalException>(() => member.Run(copy)).Message, StringComparison.Ordinal);
        AssertGoesOn(member);
    }

    [Fact]
    public void A_copy_that_only_just_fits_frees_a_nearly_full_disk()
    {
        using TestMember member = Filled(keys: 180, valueBytes: 100_000, keepEvery: 18);

        // The copy of these 1 MB takes 1.5 MB, because each step writes the last leaf again.
        Leave(2_100_000);
        member.Run(member.Member.Maintenance.Defragment(new(), member.Call));
        Assert.InRange(member.Member.Engine.Data.Backend.Size, 1_000_000, 1_700_000);
    }

    [Fact]
    public void A_copy_is_measured_by_its_records_and_not_by_pages_that_are_half_empty()
    {
        // Each page keeps two of its three records. Emptier pages would be merged.
        using TestMember member = Filled(keys: 3_000, valueBytes: 1_100, keepEvery: 3, inARow: 2);
        long inUse = member.Member.Engine.Data.Backend.SizeInUse;
        Leave(inUse - 1);
        member.Run(member.Member.Maintenance.Defragment(new(), member.Call));
        Assert.True(member.Member.Engine.Data.Backend.Size < inUse);
    }

    [Fact]
    public void A_start_goes_on_without_a_defragmentation_that_does_not_fit()
    {
        Filled(keys: 40, valueBytes: 100_000, keepEvery: 2).Dispose();
        Leave(1_500_000);
        using TestMember member = TestMember.Started(_disk, static options => options with { BootstrapDefragThresholdMegabytes = 1 });
        Assert.True(member.Log.Has("failed to defragment"));
        AssertGoesOn(member);
    }

    private void Leave(long freeBytes) => _disk.CapacityBytes = _disk.OccupiedBytes + freeBytes;

    private void AssertGoesOn(TestMember member)
    {
        Assert.DoesNotContain(_disk.List("/data/member/snap"), static name => name.StartsWith("db.tmp", StringComparison.Ordinal));
        member.Put("after", "1");
        member.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal("1", member.Get("after"));
    }

    private TestMember Filled(int keys, int valueBytes, int keepEvery, int inARow = 1)
    {
        TestMember member = TestMember.Started(_disk);
        string value = new('.', valueBytes);
        for (int i = 0; i < keys; i++)
            member.Put(i % keepEvery < inARow ? $"k{i}" : "overwritten", value);
        member.RunFor(TimeSpan.FromSeconds(1));
        long revision = member.Put("overwritten", "").Header.Revision;
        member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = revision, Physical = true }, member.Call));
        member.RunFor(TimeSpan.FromSeconds(1));
        return member;
    }
}
