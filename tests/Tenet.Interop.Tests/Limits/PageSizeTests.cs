using Tenet.Bolt;
using Tenet.Foundation.Files;
using Tenet.Interop.Tests.Processes;
using Tenet.Protocol.Etcdserverpb;
using static Tenet.Interop.Tests.Limits.LimitedMember;

namespace Tenet.Interop.Tests.Limits;

/// <summary>A database keeps the page size of the machine that has made it.</summary>
[Trait("Run", "Long")]
public sealed class PageSizeTests
{
    private const int Keys = 1_500_000;
    private const int KeysAtOnce = 3_000;

    [Theory]
    [InlineData(4_096)]
    [InlineData(16_384)]
    [InlineData(65_536)]
    public async Task A_member_with_a_nearly_full_index_survives_a_compaction_that_changes_every_page(int pageSize)
    {
        Scratch scratch = new();
        string database = Path.Combine(Directory.CreateDirectory(scratch["data/member/snap"]).FullName, "db");
        BoltDatabase.Open(OsFileSystem.Instance, database, new BoltOptions { PageSize = pageSize }).Dispose();
        await using LimitedMember member = await StartAsync(Binaries.Subject, scratch, "--memory-limit=128MiB", $"--max-txn-ops={KeysAtOnce}");

        await member.AssertSurvivesAsync(static async member =>
        {
            await PutAsync(member, Enumerable.Range(0, Keys));
            long revision = await PutAsync(member, Enumerable.Range(0, Keys / 300).Select(static i => 300 * i));
            Assert.Equal("", (await member.Client.CompactAsync(revision)).Text);
            RangeRequest count = Below("k");
            count.CountOnly = true;
            Assert.Equal(Keys, (await member.Client.RangeAsync(count)).Value.Count);
        });

        await member.AssertServesAsync();
        using BoltDatabase stored = BoltDatabase.Open(OsFileSystem.Instance, database, new BoltOptions { ReadOnly = true, WithoutLock = true });
        Assert.Equal(pageSize, stored.PageSize);
    }

    /// <returns>The last revision.</returns>
    private static async Task<long> PutAsync(LimitedMember member, IEnumerable<int> keys)
    {
        long revision = 0;
        foreach (int[] chunk in keys.Chunk(KeysAtOnce))
        {
            TxnRequest puts = new() { Success = { chunk.Select(static i => new RequestOp { RequestPut = new() { Key = Key($"k/{i:d7}") } }) } };
            revision = (await member.Client.TxnAsync(puts)).Value.Header.Revision;
        }

        return revision;
    }
}
