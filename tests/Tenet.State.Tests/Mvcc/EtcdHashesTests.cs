using System.Globalization;
using System.Text;
using System.Text.Json;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Mvcc;

namespace Tenet.State.Tests.Mvcc;

/// <summary>
/// The same requests to a real etcd and to a store of ours: members compare hashes of compactions with each other, so both must say the same of every
/// revision, whether the hash was kept at its compaction or is worked out, and forget the same.
/// </summary>
public sealed class EtcdHashesTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    [RealEtcdFact]
    public async Task Hashes_of_compactions_and_of_everything_between_equal_etcds()
    {
        using RealEtcd etcd = new(_directory["data"], "--unsafe-no-fsync");
        using StoreFixture store = new();
        SeededRandom random = new(7);
        List<long> compactions = new();
        for (int round = 0; round < 14; round++)
        {
            for (int i = 0; i < 25; i++)
                Both(etcd, store, random);
            long current = store.Store.CurrentRevision;
            long revision = random.Chance(0.3) ? current : current - random.Next(20);
            etcd.Call("kv/compaction", new { revision, physical = true });
            store.Compact(revision, batch: 1 + random.Next(30));
            compactions.Add(revision);
        }

        for (int i = 0; i < 10; i++)
            Both(etcd, store, random);

        Assert.Equal(compactions[^10..], store.Store.CompactionHashes.Select(static hash => hash.Revision));
        foreach (long revision in compactions[^10..])
            Assert.Equal(Hash(etcd, revision), store.HashKv(revision));
        for (long revision = compactions[^1] + 1; revision <= store.Store.CurrentRevision; revision++)
            Assert.Equal(Hash(etcd, revision), store.HashKv(revision));
        HashKvResult latest = store.HashKv();
        Assert.Equal(Hash(etcd, 0), latest);

        // The eleventh newest is forgotten, and what is older than the last compaction cannot be worked out.
        Assert.Equal("etcdserver: mvcc: required revision has been compacted", Refusal(etcd, compactions[^11]));
        Assert.Equal("etcdserver: mvcc: required revision has been compacted", store.Store.HashKv(compactions[^11]).Error!.Message);
        Assert.Equal("etcdserver: mvcc: required revision is a future revision", Refusal(etcd, latest.Revision + 1));
        Assert.Equal("etcdserver: mvcc: required revision is a future revision", store.Store.HashKv(latest.Revision + 1).Error!.Message);

        // Members ask each other on the peer port.
        using HttpClient http = new();
        using HttpRequestMessage request = new(HttpMethod.Get, $"{etcd.PeerUrl}/members/hashkv") { Content = JsonContent.Create(new { revision = compactions[^3] }) };
        using HttpResponseMessage response = await http.SendAsync(request);
        using JsonDocument document = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        HashKvResult kept = store.HashKv(compactions[^3]);
        Assert.Equal((kept.Hash, kept.CompactRevision), (document.RootElement.GetProperty("hash").GetUInt32(), document.RootElement.GetProperty("compact_revision").GetInt64()));
    }

    public void Dispose() => _directory.Dispose();

    private static void Both(RealEtcd etcd, StoreFixture store, SeededRandom random)
    {
        string key = $"key{random.Next(12)}";
        string value = $"{random.Next(1000)}";
        switch (random.Next(10))
        {
            case < 6:
                etcd.Call("kv/put", new { key = Base64(key), value = Base64(value) });
                store.Put(key, value);
                break;
            case < 8:
                etcd.Call("kv/deleterange", new { key = Base64(key) });
                store.Delete(key);
                break;
            case 8:
                etcd.Call("kv/deleterange", new { key = Base64("key1"), range_end = Base64("key2") });
                store.Delete("key1", "key2");
                break;
            default:
                etcd.Call("kv/txn", new
                {
                    success = new object[]
                    {
                        new { request_delete_range = new { key = Base64("key3"), range_end = Base64("key5") } },
                        new { request_put = new { key = Base64("other"), value = Base64(value) } },
                        new { request_put = new { key = Base64("another"), value = Base64(value) } },
                    },
                });
                TxnRequest txn = new();
                txn.Success.Add(new RequestOp
                {
                    RequestDeleteRange = new DeleteRangeRequest { Key = StoreFixture.Bytes("key3"), RangeEnd = StoreFixture.Bytes("key5") },
                });
                txn.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = StoreFixture.Bytes("other"), Value = StoreFixture.Bytes(value) } });
                txn.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = StoreFixture.Bytes("another"), Value = StoreFixture.Bytes(value) } });
                Assert.Null(store.Kv.Execute(txn).Error);
                break;
        }
    }

    private static HashKvResult Hash(RealEtcd etcd, long revision)
    {
        JsonElement answer = etcd.Call("maintenance/hashkv", new { revision });
        return new HashKvResult(
            answer.GetProperty("hash").GetUInt32(),
            Number(answer.GetProperty("compact_revision")),
            revision == 0 ? Number(answer.GetProperty("header").GetProperty("revision")) : revision);
    }

    private static string Refusal(RealEtcd etcd, long revision)
    {
        (bool succeeded, JsonElement answer) = etcd.TryCall("maintenance/hashkv", new { revision });
        Assert.False(succeeded);
        return answer.GetProperty("message").GetString()!;
    }

    private static long Number(JsonElement text) => long.Parse(text.GetString()!, CultureInfo.InvariantCulture);

    private static string Base64(string text) => Convert.ToBase64String(Encoding.Latin1.GetBytes(text));
}
