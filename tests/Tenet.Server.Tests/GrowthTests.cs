using System.Buffers;
using System.Text;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

public sealed class GrowthTests
{
    [Fact]
    public void A_member_says_when_live_data_fills_its_quota_or_its_disk_and_hides_the_prefix_like_other_names()
    {
        using TestMember member = AuthTests.Started();
        Assert.DoesNotContain("tenet_growth_days_left{", Metrics(member, hidesNames: false));
        for (int hour = 0; hour < 32; hour++)
        {
            member.Put($"/app/jobs/{hour}", new string('v', 4_000));
            member.Put("/app/status/now", new string('v', 20_000));
            PassAnHour(member);
        }

        GrowthForecast growth = Space(member).Growth;
        Assert.Equal((24 * 4096, 2L << 30, "/app/jobs/"), (growth.BytesPerDay, growth.LimitBytes, growth.Prefix.ToStringUtf8()));
        Assert.Contains("tenet_growth_days_left{limit=\"quota\"} 21843\n", Metrics(member, hidesNames: false));
        Assert.Contains("tenet_growth_bytes_per_day{prefix=\"/app/jobs/\"} 98304\n", Metrics(member, hidesNames: false));
        Assert.DoesNotContain("/app/", Metrics(member, hidesNames: true));

        // The least reserve, and ten days of growth.
        member.Disk.CapacityBytes = member.Disk.OccupiedBytes + (4 << 20) + 1_000_000;
        member.Put("/app/jobs/last", new string('v', 4_000));
        PassAnHour(member);
        Assert.True(Space(member).Growth.IsLimitDisk);
        Assert.InRange(Space(member).Growth.DaysLeft, 10, 25);

        AuthTests.Enable(member);
        Assert.DoesNotContain("/app/", Metrics(member, hidesNames: false));
    }

    [Theory]
    [InlineData(100, 2_000)]
    [InlineData(1_300, 600)]
    [InlineData(2_100, 300)]
    [InlineData(9_000, 100)]
    public void Live_bytes_are_close_to_the_pages_that_the_keys_take(int valueBytes, int keys)
    {
        using TestMember member = TestMember.Started();
        foreach (int[] numbers in Enumerable.Range(0, keys).Chunk(100))
        {
            TxnRequest puts = new() { Success = { numbers.Select(i => new RequestOp { RequestPut = TestMember.PutRequest($"/k/{i}", new string('v', valueBytes)) }) } };
            member.Run(member.Member.Kv.Txn(puts, member.Call));
        }

        PassAnHour(member);

        SpaceResponse space = Space(member);
        Assert.InRange((double)space.Growth.LiveBytes / space.DatabaseBytesInUse, 0.85, 1.1);
        Assert.False(space.Growth.IsKnown);
    }

    private static void PassAnHour(TestMember member)
    {
        TimeSpan awake = TimeSpan.FromMilliseconds(100);
        member.Clock.Advance(TimeSpan.FromHours(1) - awake);
        member.RunFor(awake);
    }

    private static SpaceResponse Space(TestMember member) => member.Run(member.Member.CallAsync(Routes.Space, new(), member.Call));

    private static string Metrics(TestMember member, bool hidesNames)
    {
        ArrayBufferWriter<byte> page = new();
        member.Member.Engine.Local.Metrics.Registry.WritePage(page, hidesNames);
        return Encoding.UTF8.GetString(page.WrittenSpan);
    }
}
