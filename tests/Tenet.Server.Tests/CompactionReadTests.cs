using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

/// <summary>What a compaction asks of the disk.</summary>
public sealed class CompactionReadTests
{
    [Fact]
    public void The_pages_of_scattered_revisions_are_read_one_by_one()
    {
        const int Replaced = 10;
        List<int> reads = [];
        using TestMember member = TestMember.Started(replace: environment => environment with
        {
            Files = new BrokenFiles(environment.Files, static _ => false) { Reading = (_, length) => reads.Add(length) },
        });
        for (int i = 0; i < 100 * Replaced; i++)
            member.Put($"k{i}", new string('v', 500));
        long revision = 0;
        for (int i = 0; i < Replaced; i++)
            revision = member.Put($"k{100 * i}", "newer").Header.Revision;
        member.RunFor(TimeSpan.FromSeconds(11));
        reads.Clear();

        member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = revision, Physical = true }, member.Call));

        Assert.InRange(reads.Count, Replaced, 2 * Replaced);
        Assert.All(reads, static length => Assert.Equal(4096, length));
    }
}
