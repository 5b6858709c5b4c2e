using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

/// <summary>What a compaction asks of the disk.</summary>
public sealed class CompactionReadTests
{
    [Theory]
    [InlineData(500, 100)]
    [InlineData(15_000, 1)]
    public void Scattered_or_large_records_cost_the_read_of_one_page_each(int valueBytes, int distance)
    {
        const int Replaced = 10;
        List<int> reads = [];
        using TestMember member = TestMember.Started(replace: environment => environment with
        {
            Files = new BrokenFiles(environment.Files, static _ => false) { Reading = (_, length) => reads.Add(length) },
        });
        for (int i = 0; i < distance * Replaced; i++)
            member.Put($"k{i}", new string('v', valueBytes));
        member.Put("last", new string('v', valueBytes));
        long revision = 0;
        for (int i = 0; i < Replaced; i++)
            revision = member.Put($"k{distance * i}", "newer").Header.Revision;
        member.RunFor(TimeSpan.FromSeconds(11));
        reads.Clear();

        member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = revision, Physical = true }, member.Call));

        Assert.InRange(reads.Count, Replaced, 2 * Replaced);
        Assert.All(reads, static length => Assert.Equal(4096, length));
    }
}
