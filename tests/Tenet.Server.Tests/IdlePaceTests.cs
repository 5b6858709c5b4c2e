using Tenet.Foundation.Files.Simulation;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

/// <summary>Compactions and defragmentations slow down only for clients. Computing takes no virtual time.</summary>
public sealed class IdlePaceTests
{
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    public enum Client
    {
        None,
        Reads,
        Writes,
    }

    [Theory]
    [InlineData(Client.None, 10, 0.1, 0.4)]
    [InlineData(Client.Reads, 10, 1, 2)]
    [InlineData(Client.Writes, 10, 1, 2)]
    [InlineData(Client.None, 20, 2, 4)]
    public void A_compaction_rests_for_clients_and_for_a_user_who_has_asked(Client client, int restMilliseconds, double secondsMin, double secondsMax)
    {
        using TestMember member = TestMember.Started(
            configure: options => options with { CompactionBatchLimit = 2, CompactionSleepInterval = TimeSpan.FromMilliseconds(restMilliseconds) });
        long revision = 0;
        for (int i = 0; i < 220; i++)
            revision = member.Put("key", "value").Header.Revision;

        long began = member.Clock.GetTimestamp();
        RunBeside(member, client, member.Member.Kv.Compact(new CompactionRequest { Revision = revision, Physical = true }, member.Call).AsTask());

        Assert.InRange(member.Clock.GetElapsedTime(began).TotalSeconds, secondsMin, secondsMax);
    }

    [Theory]
    [InlineData(Client.None, 1, 1.5)]
    [InlineData(Client.Reads, 2.5, 4)]
    public void A_defragmentation_leaves_the_disk_idle_only_for_clients(Client client, double factorMin, double factorMax)
    {
        using TestMember member = TestMember.Started();
        for (int i = 0; i < 120; i++)
            member.Put($"k{i}", new string('.', 100_000));
        member.RunFor(TimeSpan.FromSeconds(1));
        SlowSyncs syncs = new(member.Clock);
        member.Disk.Faults = syncs;

        long began = member.Clock.GetTimestamp();
        RunBeside(member, client, member.Member.Maintenance.Defragment(new(), member.Call).AsTask());

        Assert.InRange(member.Clock.GetElapsedTime(began) / syncs.Time, factorMin, factorMax);
    }

    private static void RunBeside(TestMember member, Client client, Task work)
    {
        for (int round = 0; !work.IsCompleted; round++)
        {
            Assert.True(round < 20_000, "it does not end");
            if (client == Client.Reads)
                member.Get("key");
            if (client == Client.Writes)
                member.Put("other", "");
            member.Round();
            member.Clock.Advance(Millisecond);
        }

        member.Run(work);
    }

    private sealed class SlowSyncs(VirtualClock clock) : IDiskFaults
    {
        public TimeSpan Time { get; private set; }

        public void After(in DiskEvent operation)
        {
            if (!operation.IsSync)
                return;
            clock.Advance(20 * Millisecond);
            Time += 20 * Millisecond;
        }
    }
}
