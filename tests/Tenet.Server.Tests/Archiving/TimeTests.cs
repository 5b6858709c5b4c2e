using Tenet.Archive;
using Tenet.Foundation.Randomness;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Archiving;

/// <summary>A time gives the state that was current then, or is refused.</summary>
public sealed class TimeTests : ArchiveTestBase
{
    [Theory]
    [InlineData(-30 * 24)]
    [InlineData(-2)]
    [InlineData(2)]
    [InlineData(30 * 24)]
    public void A_clock_that_is_wrong_for_a_while_spoils_only_that_while(int hours)
    {
        SteppedClock? clock = null;
        using TestMember member = TestMember.Started(Disk, replace: environment => environment with { Archive = Store, Clock = clock = new SteppedClock(environment.Clock) });
        member.RunFor(2 * Interval);
        List<DateTimeOffset> before = PutSpaced(member, "a", "b", "c");
        clock!.Offset = TimeSpan.FromHours(hours);
        List<DateTimeOffset> during = PutSpaced(member, "d", "e", "f");
        clock.Offset = TimeSpan.Zero;
        List<DateTimeOffset> after = PutSpaced(member, "g", "h");

        Assert.Equal(["k=a", "k=b", "k=g", "k=h"], before[..2].Concat(after).Select(KeysAt));
        Assert.All(during, time => Assert.Contains("cannot tell", Assert.Throws<ArchiveException>(() => KeysAt(time)).Message, StringComparison.Ordinal));
        Assert.Contains(Verify().Notes, static note => note.Contains("a clock has jumped", StringComparison.Ordinal));
        Assert.Empty(Verify().Problems);
    }

    [Fact]
    public void A_copy_with_a_wrong_date_is_not_taken_for_an_earlier_state()
    {
        SteppedClock? clock = null;
        using TestMember member = TestMember.Started(Disk, replace: environment => environment with { Archive = Store, Clock = clock = new SteppedClock(environment.Clock) });
        member.RunFor(2 * Interval);
        DateTimeOffset good = PutSpaced(member, "good", "ruined")[0];
        clock!.Offset = TimeSpan.FromDays(-30);
        member.RunFor(2 * Interval);
        Assert.Equal(2, Catalog().Bases.Count);
        Assert.Equal("k=good", KeysAt(good));
        Assert.Throws<ArchiveException>(() => KeysAt(good.AddDays(-1)));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(1_000)]
    [Trait("Run", "Long")]
    public void A_copy_with_an_earlier_date_takes_nothing_from_the_retention(int daysBehind)
    {
        SteppedClock? clock = null;
        TimeSpan day = TimeSpan.FromMinutes(1);
        using TestMember member = TestMember.Started(
            Disk,
            options => OftenCopied(options) with { ArchiveRetention = 5 * day },
            replace: environment => environment with { Archive = Store, Clock = clock = new SteppedClock(environment.Clock) });
        List<(DateTimeOffset Time, long Revision)> states = [];
        for (int i = 0; i < 90; i++)
        {
            clock!.Offset = i is 45 or 46 ? -daysBehind * day : TimeSpan.Zero;
            states.Add((member.Clock.GetUtcNow(), member.Put("k", "v").Header.Revision));
            member.RunFor(Interval);
            long needed = states.FindLast(each => each.Time <= member.Clock.GetUtcNow() - 5 * day).Revision;
            Assert.InRange(Catalog().Bases[0].Last.Revision, 1, Math.Max(2, needed));
        }

        Assert.True(Catalog().Bases[0].Last.Revision > 40, "nothing was deleted");
    }

    [Fact]
    public void A_clock_that_is_still_ahead_does_not_pass_an_old_state_for_the_present()
    {
        using TestMember first = Started();
        first.RunFor(2 * Interval);
        PutSpaced(first, "old");
        using TestMember ahead = StartedAfter(first, TimeSpan.FromDays(8));
        PutSpaced(ahead, "new");
        ReaderClock = new VirtualClock(first.Clock.GetUtcNow().AddMinutes(5));
        Assert.Throws<ArchiveException>(() => KeysAt(ReaderClock.GetUtcNow()));
    }

    [Fact]
    public void Writes_whose_time_was_lost_in_a_crash_are_refused_by_time()
    {
        FailingStore store = new(Store);
        using TestMember first = Started(store);
        first.RunFor(2 * Interval);
        List<DateTimeOffset> archived = PutSpaced(first, "a", "b");
        store.Fails = true;
        List<DateTimeOffset> unarchived = PutSpaced(first, "c", "d");
        using TestMember second = StartedAfter(first, TimeSpan.FromHours(1));
        second.RunFor(TimeSpan.FromSeconds(1));
        List<DateTimeOffset> later = PutSpaced(second, "e", "f");

        Assert.All(unarchived, time => Assert.Contains("revision 3", Assert.Throws<ArchiveException>(() => KeysAt(time)).Message, StringComparison.Ordinal));
        Assert.Equal(["k=a", "k=e", "k=c"], [KeysAt(archived[0]), KeysAt(later[0]), Keys(new ArchiveTarget(4, null))]);
    }

    [Fact]
    public void A_restart_that_loses_no_write_leaves_no_time_in_doubt()
    {
        using TestMember first = Started();
        first.RunFor(2 * Interval);
        DateTimeOffset time = PutSpaced(first, "a")[0];
        using TestMember second = StartedAfter(first, TimeSpan.FromHours(1));
        PutSpaced(second, "b");
        Assert.Equal("k=a", KeysAt(time.AddMinutes(30)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lost_or_damaged_object_is_written_again_with_its_marks(bool isDamaged)
    {
        using TestMember member = Started();
        member.RunFor(2 * Interval);
        List<DateTimeOffset> times = PutSpaced(member, Values(8));
        ObjectName lost = EndingWith(4);
        if (isDamaged)
            _ = Damage(lost.ToString(), new SeededRandom(1));
        else
            Store.Delete(lost.ToString(), default);
        member.RunFor(Look);

        Assert.Contains(lost, Catalog().Entries);
        Assert.Equal(Values(8).Select(static value => $"k={value}"), times.Select(KeysAt));
        Assert.Empty(Verify().Problems);
        Assert.Empty(Status(member).Problems);
    }

    [Fact]
    public void After_a_restart_only_the_time_of_the_lost_object_is_refused()
    {
        using TestMember first = Started();
        first.RunFor(2 * Interval);
        List<DateTimeOffset> times = PutSpaced(first, Values(8));
        Store.Delete(EndingWith(4).ToString(), default);
        Store.Delete(EndingWith(5).ToString(), default);
        using TestMember second = StartedAfter(first, TimeSpan.FromSeconds(1));
        second.RunFor(2 * Interval);

        Assert.Equal(["k=v1", "k=v4", "k=v7"], new[] { times[0], times[3], times[6] }.Select(KeysAt));
        Assert.Throws<ArchiveException>(() => KeysAt(times[2]));
        Assert.Equal("k=v3", Keys(new ArchiveTarget(4, null)));
    }

    [Fact]
    public void Merged_objects_give_each_time_as_before()
    {
        using TestMember member = Started();
        member.RunFor(2 * Interval);
        List<DateTimeOffset> times = PutSpaced(member, Values(40));
        member.RunFor(2 * Look);
        Assert.InRange(Catalog().Entries.Count, 2, 4);
        Assert.Equal(Values(40).Select(static value => $"k={value}"), times.Select(KeysAt));
        Assert.Empty(Verify().Problems);
        Assert.Empty(Status(member).Problems);
    }

    /// <summary>A wall clock that can be set, while timestamps go on.</summary>
    private sealed class SteppedClock(TimeProvider clock) : TimeProvider
    {
        public TimeSpan Offset { get; set; }

        public override long TimestampFrequency => clock.TimestampFrequency;

        public override long GetTimestamp() => clock.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => clock.GetUtcNow() + Offset;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => clock.CreateTimer(callback, state, dueTime, period);
    }
}
