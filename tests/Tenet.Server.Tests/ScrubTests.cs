using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Server.Messages;
using Tenet.Server.Tasks;
using Tenet.Server.Telemetry;
using Tenet.Server.Tests.Support;
using Tenet.State.Backends;

namespace Tenet.Server.Tests;

/// <summary>The daily reading of all records.</summary>
public sealed class ScrubTests
{
    private const string Database = "/data/member/snap/db";

    private readonly SimFileSystem _disk = new();
    private readonly VirtualClock _clock = new();

    [Fact]
    public void A_scrub_reads_everything_within_a_day_and_finds_damage()
    {
        using (TestMember member = TestMember.Started(_disk))
        {
            for (int i = 0; i < 30; i++)
                member.Put($"k{i}", new string('v', 100_000));
        }

        using Backend backend = Backend.Open(_disk, Database, new BackendOptions());
        RecordingLog log = new();
        MemberEnvironment environment = new() { Files = _disk, Clock = _clock, Log = log, Random = new SeededRandom(1) };
        LocalMember local = new(TestMember.Options, environment, new MemberMetrics(environment.Metrics), default, 0, default);
        bool isAlone = false;
        ScrubLoop scrub = new(local, backend, () => !isAlone);
        Assert.False(scrub.RunTurn());
        Assert.InRange(Round(scrub), 6, 10);

        using IFile file = _disk.Open(Database, FileOpenMode.Existing, FileAccess.ReadWrite);
        byte[] content = new byte[file.Length];
        file.Read(content, 0);
        int at = content.AsSpan().IndexOf("k17"u8) + 100;
        file.Write([(byte)'w'], at);
        CorruptionException damage = Assert.Throws<CorruptionException>(() => Round(scrub));
        Assert.InRange(at - damage.Offset, 0, 110_000);

        // Nobody has a copy, so the member serves on what it can.
        isAlone = true;
        Round(scrub);
        Assert.Contains(log.Lines, static line => line.Contains("a part of the database is damaged", StringComparison.Ordinal));
    }

    [Fact]
    public void A_scrub_reports_a_read_error_as_corruption()
    {
        TestMember.Started(_disk).Dispose();
        using Backend backend = Backend.Open(_disk, Database, new BackendOptions());
        BrokenFiles files = new(_disk, static path => path == Database);
        MemberEnvironment environment = new() { Files = files, Clock = _clock, Random = new SeededRandom(1) };
        ScrubLoop scrub = new(new LocalMember(TestMember.Options, environment, new MemberMetrics(environment.Metrics), default, 0, default), backend, static () => true);
        Assert.Contains("Input/output error", Assert.Throws<CorruptionException>(() => Round(scrub)).Message, StringComparison.Ordinal);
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
