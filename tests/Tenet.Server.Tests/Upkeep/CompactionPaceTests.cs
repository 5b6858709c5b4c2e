using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Upkeep;

public sealed class CompactionPaceTests
{
    [Fact]
    public void A_full_member_does_not_rest_for_each_key_of_its_index()
    {
        using TestMember member = TestMember.Started(
            null, static options => options with { QuotaBackendBytes = 256 << 10, CompactionBatchLimit = 1, CompactionSleepInterval = TimeSpan.FromMilliseconds(80) });
        long revision = member.Put("first", "").Header.Revision;
        int keys = 0;
        while (Record.Exception(() => member.Put($"k{keys}", "")) is null)
        {
            if (++keys % 100 == 0)
                member.RunFor(TimeSpan.FromSeconds(1));
        }

        long startedAt = member.Clock.GetTimestamp();
        member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = revision, Physical = true }, member.Call));
        Assert.InRange(keys, 1_000, 10_000);
        Assert.InRange(member.Clock.GetElapsedTime(startedAt).TotalSeconds, 0, 1);
    }
}
