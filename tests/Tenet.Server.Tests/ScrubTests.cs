using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Server.Features.Repair;
using Tenet.Server.Healing;
using Tenet.Server.Messages;
using Tenet.Server.Telemetry;
using Tenet.Server.Tests.Support;
using Tenet.Server.Threads;
using Tenet.State.Backends;

namespace Tenet.Server.Tests;

/// <summary>The repeated reading of all records.</summary>
public sealed class ScrubTests
{
    private const string Database = "/data/member/snap/db";

    private readonly SimFileSystem _disk = new();
    private readonly VirtualClock _clock = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_scrub_reads_everything_within_a_day_and_finds_damage(bool heals)
    {
        using (TestMember member = TestMember.Started(_disk))
        {
            for (int i = 0; i < 30; i++)
                member.Put($"k{i}", new string('v', 100_000));
        }

        using Backend backend = Backend.Open(_disk, Database, new BackendOptions());
        RecordingLog log = new();
        MemberEnvironment environment = new() { Files = _disk, Clock = _clock, Log = log, Random = new SeededRandom(1) };
        LocalMember local = new(TestMember.Options with { SelfHeal = heals }, environment.Clock, environment.Log, new MemberMetrics(environment.Metrics), default, 0, default);
        HealingStatus healing = new(local.Options, environment, new WakeSignal());
        ScrubLoop scrub = new(local, healing, environment.Files, DamageReport.AdviceFor(environment), backend, static () => false);
        Assert.False(scrub.RunTurn());
        Assert.InRange(Round(scrub), 3, 6);
        Assert.Null(healing.Database.Damage);

        using IFile file = _disk.Open(Database, FileOpenMode.Existing, FileAccess.ReadWrite);
        byte[] content = new byte[file.Length];
        file.Read(content, 0);
        file.Write([(byte)'w'], content.AsSpan().IndexOf("k17"u8) + 100);
        Round(scrub);
        Assert.Contains("a page with the checksum", heals ? healing.Database.Damage : log.Lines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void A_scrub_reports_a_read_error_as_damage()
    {
        TestMember.Started(_disk).Dispose();
        using Backend backend = Backend.Open(_disk, Database, new BackendOptions());
        BrokenFiles files = new(_disk, static path => path == Database);
        MemberEnvironment environment = new() { Files = files, Clock = _clock, Random = new SeededRandom(1) };
        LocalMember local = new(TestMember.Options, environment.Clock, environment.Log, new MemberMetrics(environment.Metrics), default, 0, default);
        HealingStatus healing = new(local.Options, environment, new WakeSignal());
        Round(new ScrubLoop(local, healing, environment.Files, DamageReport.AdviceFor(environment), backend, static () => true));
        Assert.Contains("Input/output error", healing.Database.Damage, StringComparison.Ordinal);
    }

    [Fact]
    public void The_first_pass_begins_after_a_minute_and_reads_the_whole_file_once()
    {
        using (TestMember member = TestMember.Started(_disk))
        {
            for (int i = 0; i < 300; i++)
                member.Put($"k{i}", new string('v', 8_000));
        }

        using Backend backend = Backend.Open(_disk, Database, new BackendOptions());
        List<int> pages = [];
        BrokenFiles files = new(_disk, static _ => false) { Reading = (offset, length) => pages.AddRange(Enumerable.Range((int)(offset / 4096), length / 4096)) };
        MemberEnvironment environment = new() { Files = files, Clock = _clock, Random = new SeededRandom(1) };
        LocalMember local = new(TestMember.Options, environment.Clock, environment.Log, new MemberMetrics(environment.Metrics), default, 0, default);
        ScrubLoop scrub = new(local, new HealingStatus(local.Options, environment, new WakeSignal()), files, DamageReport.AdviceFor(environment), backend, static () => false);
        Assert.Equal(TimeSpan.FromMinutes(1), _clock.GetElapsedTime(_clock.GetTimestamp(), scrub.WakeAt));

        Round(scrub);
        int count = (int)(backend.Size / 4096);
        Assert.Equal(Enumerable.Range(0, count), pages.Distinct().Order());
        Assert.InRange(pages.Count, count, count * 11 / 10);
        Assert.InRange(_clock.GetElapsedTime(_clock.GetTimestamp(), scrub.WakeAt).TotalHours, 23, 24);
    }

    /// <returns>The number of steps.</returns>
    private int Round(ScrubLoop scrub)
    {
        _clock.Advance(TimeSpan.FromDays(1));
        int steps = 0;
        do
        {
            Assert.True(scrub.RunTurn());
            steps++;
            _clock.Advance(TimeSpan.FromSeconds(1));
        }
        while (scrub.WakeAt <= _clock.GetTimestamp());
        return steps;
    }
}
