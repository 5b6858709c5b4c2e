using Tenet.Foundation.Randomness;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;

namespace Tenet.Server.Tests.Upkeep;

/// <summary>What holds for the decision, whatever the sizes are.</summary>
public sealed class DecisionTests
{
    private const long Size = 1 << 30;

    [Fact]
    public void A_full_limit_is_freed_by_upkeep_or_has_a_step_for_a_person() => ForAll(static decision =>
    {
        foreach (HistoryLimit limit in decision.Limits.Where(static limit => limit.Used >= limit.Target))
        {
            SpaceLimit advice = new LimitAdvice(decision, limit).ToMessage();
            UpkeepDecision awaited = new(decision.Facts with { Waits = [new(limit.Name, limit.Name == SpaceLimits.Disk ? long.MaxValue : limit.Limit)] });
            bool endsAlarm = limit.Name == SpaceLimits.Quota && limit.Used < limit.Limit && decision.HasQuotaForWrites;
            Assert.True(advice.Steps.Count > 0 || awaited.Frees(limit.Name) || endsAlarm, $"{advice} {decision.Facts}");
        }
    });

    [Fact]
    public void Upkeep_makes_space_for_a_write_that_fits_beside_the_live_data() => ForAll(static decision =>
    {
        SpaceParts pages = decision.Facts.Pages;
        long write = Size / 100 * 99 - (pages.Used - pages.History);
        SpaceFacts facts = decision.Facts with { WriteBytesMax = write, Waits = [new(SpaceLimits.Quota, Size - write)] };
        if (facts is { HasUpkeep: true, HasAlarm: false } && write > 0 && pages.Used + write >= Size)
            Assert.True(new UpkeepDecision(facts).Frees(SpaceLimits.Quota), facts.ToString());
    });

    [Fact]
    public void Nothing_is_done_beside_damage_or_without_gain() => ForAll(static decision =>
    {
        SpaceFacts facts = decision.Facts;
        SpaceFacts dense = facts with { Pages = new(facts.Pages.Used), Memory = new(facts.Memory.Used), FileBytes = facts.Pages.Used };
        foreach (UpkeepDecision idle in (UpkeepDecision[])[new(facts with { IsDamaged = true }), new(dense)])
            Assert.True(idle.Defragmentation is null && !idle.Cuts.Any(), idle.Facts.ToString());
    });

    [Fact]
    public void No_deletion_is_advised_where_chores_leave_a_third_free() => ForAll(static decision =>
    {
        UpkeepDecision ample = new(decision.Facts with { Disk = DiskSpace.Unknown });
        foreach (HistoryLimit limit in ample.Limits.Where(static limit => limit.Used - limit.History - limit.Parts.Gaps < limit.Limit / 3 * 2))
            Assert.DoesNotContain(SpaceSteps.DeleteKeys, new LimitAdvice(ample, limit).ToMessage().Steps);
    });

    [Fact]
    public void A_disk_that_others_fill_costs_no_history_while_nobody_writes() => ForAll(static decision =>
        Assert.DoesNotContain(new UpkeepDecision(decision.Facts with { HasOwnAlarm = false }).Cuts, static cut => cut.Limit.Name == SpaceLimits.Disk));

    [Fact]
    public void No_quota_and_no_memory_takes_the_latest_revision_unless_a_write_waits() => ForAll(static decision =>
        Assert.DoesNotContain(decision.Cuts, static cut => cut.Limit.Name != SpaceLimits.Disk && cut.Spared <= 0));

    [Fact]
    public void A_write_that_cannot_fit_beside_the_live_data_costs_no_history() => ForAll(static decision =>
    {
        SpaceParts pages = decision.Facts.Pages;
        UpkeepDecision awaited = new(decision.Facts with { Waits = [new(SpaceLimits.Quota, pages.Used - pages.History)] });
        Assert.Equal(0, awaited.Limits.Single(static limit => limit.Name == SpaceLimits.Quota).Shortage);
    });

    [Fact]
    public void No_deletion_is_advised_for_a_disk_that_other_files_fill() => ForAll(static decision =>
    {
        UpkeepDecision shared = new(decision.Facts with { Disk = decision.Facts.Disk with { OtherBytes = decision.Facts.FileBytes + 1 } });
        SpaceLimit advice = new LimitAdvice(shared, shared.Limits.Single(static limit => limit.Name == SpaceLimits.Disk)).ToMessage();
        Assert.Empty(advice.Steps.Except([SpaceSteps.Compact, SpaceSteps.Defragment, SpaceSteps.Raise]));

        UpkeepDecision alone = new(shared.Facts with { DiskStanding = DiskStanding.FullAlone });
        Assert.DoesNotContain(SpaceSteps.Compact, new LimitAdvice(alone, alone.Limits.Single(static limit => limit.Name == SpaceLimits.Disk)).ToMessage().Steps);
    });

    [Fact]
    public void A_member_that_is_full_alone_promises_no_compaction_that_upkeep_leaves_out() => ForAll(static decision =>
    {
        UpkeepDecision alone = new(decision.Facts with { DiskStanding = DiskStanding.FullAlone });
        HistoryLimit disk = alone.Limits.Single(static limit => limit.Name == SpaceLimits.Disk);
        if (disk.Excess == 0)
            Assert.DoesNotContain("Upkeep compacts", new LimitAdvice(alone, disk).ToMessage().Summary, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(4_096, 500_000)]
    [InlineData(16_384, 700_000)]
    [InlineData(65_536, 1_500_000)]
    public void A_deletion_is_advised_only_for_a_disk_that_would_take_writes_afterwards(int pageSize, long fileBytes)
    {
        for (long free = 0; free < 8 << 20; free += 4096)
        {
            if (Advice(free, used: fileBytes).Steps.Contains(SpaceSteps.DeleteKeys))
                Assert.False(Advice(free, used: 8 * pageSize).IsFull, $"{free} bytes are free");
        }

        Assert.Equal([SpaceSteps.Raise], Advice(free: 2 << 20, used: fileBytes).Steps);
        Assert.Contains(SpaceSteps.DeleteKeys, Advice(free: 4 << 20, used: fileBytes).Steps);

        SpaceLimit Advice(long free, long used)
        {
            DiskSpace disk = DiskSpace.Unknown.Next(fileBytes, free, hasCopy: false);
            UpkeepDecision decision = new(new() { FileBytes = fileBytes, PageSize = pageSize, Pages = new(used), MemoryLimit = Size, Disk = disk, WriteBytesMax = 1 << 20 });
            return new LimitAdvice(decision, decision.Limits.Single(static limit => limit.Name == SpaceLimits.Disk)).ToMessage();
        }
    }

    [Theory]
    [InlineData(3, 2, false, "defragment raise")]
    [InlineData(119, 2, false, "compact defragment raise")]
    [InlineData(119, 9, false, "raise")]
    [InlineData(3, 2, true, "raise")]
    [InlineData(119, 2, true, "raise")]
    public void A_disk_without_its_reserve_is_freed_by_a_copy_that_fits(long usedMegabytes, long liveMegabytes, bool takesWrites, string steps)
    {
        const long File = 178 << 20;
        UpkeepDecision decision = new(new()
        {
            FileBytes = File,
            Pages = new(usedMegabytes << 20, (usedMegabytes - liveMegabytes) << 20),
            MemoryLimit = Size,
            Disk = DiskSpace.Unknown.Next(File, 8 << 20, hasCopy: false),
            DiskStanding = takesWrites ? DiskStanding.FullAlone : DiskStanding.StopsWrites,
        });
        Assert.Equal(steps.Split(' '), new LimitAdvice(decision, decision.Limits.Single(static limit => limit.Name == SpaceLimits.Disk)).ToMessage().Steps);
    }

    private static void ForAll(Action<UpkeepDecision> check)
    {
        SeededRandom random = new(80);
        for (int i = 0; i < 3_000; i++)
        {
            (long pages, long memory, bool hasUpkeep, bool hasAlarm) = (Size / 10 * 11 - Part(Size), Size / 10 * 11 - Part(Size), i % 2 == 0, i % 3 == 0);
            (long history, long file) = (Part(pages), pages + Part(Size));
            check(new UpkeepDecision(new()
            {
                HasUpkeep = hasUpkeep,
                HasAlarm = hasAlarm,
                HasOwnAlarm = hasAlarm && i % 5 > 0,
                QuotaBytes = Size,
                CountsFreePages = !hasUpkeep && i % 7 > 2,
                FileBytes = file,
                Pages = new(pages, history, Part(pages - history)),
                Memory = new(memory, Part(memory)),
                MemoryLimit = Size,
                IsMemoryFull = memory >= Size,
                Disk = DiskSpace.Unknown.Next(file, Part(4 * Size), hasCopy: false),
                WriteBytesMax = 1 << 20,
            }));
        }

        long Part(long whole) => (long)(whole * Math.Pow(random.NextDouble(), 3));
    }
}
