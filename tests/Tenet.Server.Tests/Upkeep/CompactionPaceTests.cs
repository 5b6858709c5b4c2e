using Google.Protobuf;
using Tenet.Bolt;
using Tenet.Foundation.Files.Simulation;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Apply;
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

    [Theory]
    [InlineData(4_096)]
    [InlineData(16_384)]
    [InlineData(65_536)]
    public void A_compaction_waits_for_the_commit_of_as_many_pages_as_the_memory_limit_allows(int pageSize)
    {
        SimFileSystem disk = new();
        disk.CreateDirectory(Path.GetDirectoryName(TestMember.Options.BackendPath)!);
        BoltDatabase.Open(disk, TestMember.Options.BackendPath, new BoltOptions { PageSize = pageSize }).Dispose();
        using TestMember member = TestMember.Started(disk, static options => options with { MemoryLimit = MemoryPlan.LimitMin });
        MemberData data = member.Member.Engine.Data;
        long pagesMax = 2 * data.Memory.Plan.BatchBytes / pageSize;

        // Each page has a record that stays, and one that goes.
        RequestOp Put(string key, int bytes) => new() { RequestPut = new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFrom(new byte[bytes]) } };
        for (int page = 0; page <= 3 * pagesMax / 2; page++)
            member.Run(member.Member.Kv.Txn(new TxnRequest { Success = { Put($"k{page}", pageSize * 6 / 10), Put("changed", pageSize / 5) } }, member.Call));
        member.RunFor(TimeSpan.FromSeconds(10));

        member.Stalled = "commit";
        member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = data.Store.CurrentRevision }, member.Call));
        member.RunFor(TimeSpan.FromSeconds(2));
        Assert.InRange(data.Store.RecordsCompacted, pagesMax * 9 / 10, pagesMax);

        member.Stalled = null;
        member.RunUntil(() => !data.Store.HasCompactionWork);
        Assert.Equal((3 * pagesMax / 2, pageSize), (data.Store.RecordsCompacted, data.Backend.PageSize));
    }
}
