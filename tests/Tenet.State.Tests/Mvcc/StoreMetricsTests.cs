using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Mvcc;
using static Tenet.State.Tests.Mvcc.StoreFixture;

namespace Tenet.State.Tests.Mvcc;

/// <summary>The interop tests compare the counters of one member with etcd's. These need no etcd, and include a member without the caller.</summary>
public sealed class StoreMetricsTests
{
    private readonly MetricRegistry _registry = new();

    [Fact]
    public void A_delete_counts_once_however_many_keys_it_finds()
    {
        using StoreFixture store = new();
        store.Store.Metrics = new StoreMetrics(_registry);
        for (int i = 0; i < 5; i++)
            store.Put($"k{i}", "v");
        store.Delete("k", "l");
        store.Delete("x", "y");
        Assert.Equal("delete 2, put 5, range 0, txn 0", Counts());
    }

    [Theory]
    [InlineData(true, "delete 0, put 1, range 2, txn 1")]
    [InlineData(false, "delete 0, put 1, range 1, txn 0")]
    public void The_range_of_a_transaction_counts_only_where_a_caller_waits(bool hasCaller, string expected)
    {
        using StoreFixture store = new();
        store.Store.Metrics = new StoreMetrics(_registry);
        TxnRequest request = new()
        {
            Compare = { new Compare { Key = Bytes("k"), Version = 0 } },
            Success = { new RequestOp { RequestPut = new() { Key = Bytes("k") } }, new RequestOp { RequestRange = new() { Key = Bytes("k") } } },
        };

        // The check before the proposal must not count the comparison a second time.
        Assert.Null(store.Kv.CheckRevisions(request));
        Assert.True(store.Kv.Execute(request, skipRanges: !hasCaller).Response!.Succeeded);
        Assert.Equal(expected, Counts());
    }

    private string Counts()
    {
        ArrayBufferWriter<byte> page = new();
        _registry.WriteText(page);
        MatchCollection lines = Regex.Matches(Encoding.UTF8.GetString(page.WrittenSpan), @"(?m)^etcd_mvcc_(\w+)_total (\d+)$");
        return string.Join(", ", lines.Select(static line => line.Result("$1 $2")).Order(StringComparer.Ordinal));
    }
}
