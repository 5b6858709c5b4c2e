using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Upkeep;

public sealed class CompactionPaceTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(10_000)]
    public void A_full_member_does_not_rest_for_each_key_or_version(int keys)
    {
        using TestMember member = TestMember.Started(
            null, static options => options with { QuotaBackendBytes = 256 << 10, CompactionBatchLimit = 1, CompactionSleepInterval = TimeSpan.FromMilliseconds(80) });
        long revision = 0;
        while (Record.Exception(() => revision = member.Put($"k{revision % keys}", "").Header.Revision) is null)
        {
            if (revision % 100 == 0)
                member.RunFor(TimeSpan.FromSeconds(1));
        }

        long startedAt = member.Clock.GetTimestamp();
        member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = revision, Physical = true }, member.Call));
        Assert.InRange(revision, 1_000, 10_000);
        Assert.InRange(member.Clock.GetElapsedTime(startedAt).TotalSeconds, 0, 2);
    }

    [Theory]
    [InlineData(100, 1, 40)]
    [InlineData(5_000, 0, 40)]
    [InlineData(5_000, 1, 2)]
    [InlineData(5_000, 10, 20)]
    public void Steps_of_large_records_yield_to_writers_and_outrun_them(int valueBytes, int putsPerStep, int expected)
    {
        TimeSpan rest = TimeSpan.FromSeconds(1);
        using TestMember member = TestMember.Started(null, options => options with { CompactionBatchLimit = 40, CompactionSleepInterval = rest });
        string value = new('v', valueBytes);
        long revision = Enumerable.Range(0, 200).Max(_ => member.Put("k", value).Header.Revision);
        member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = revision }, member.Call));
        member.RunFor(1.5 * rest);
        long before = member.Member.Engine.Data.Store.RecordsCompacted;

        for (int i = 0; i < putsPerStep; i++)
            member.Put("k", value);
        member.RunFor(rest);

        Assert.Equal(expected, member.Member.Engine.Data.Store.RecordsCompacted - before);
    }
}
