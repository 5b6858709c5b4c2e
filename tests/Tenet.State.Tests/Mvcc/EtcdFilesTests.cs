using System.Text.Json;
using Tenet.Foundation.Files;
using Tenet.State.Mvcc;

namespace Tenet.State.Tests.Mvcc;

/// <summary>The db file that a real etcd wrote, and what its tools say of ours.</summary>
public sealed class EtcdFilesTests : IDisposable
{
    private readonly string _directory = System.IO.Directory.CreateTempSubdirectory("tenet-state-").FullName;

    [RealEtcdFact]
    [Trait("Run", "Long")]
    public void The_file_of_an_etcd_after_load_and_compaction_has_the_same_hash()
    {
        uint latest;
        uint earlier;
        long revision;
        using (RealEtcd etcd = new($"{_directory}/data"))
        {
            Load(etcd);
            etcd.Control("compact", "--physical", "30");
            etcd.Control("put", "after", "compaction");
            revision = Json(etcd.Control("get", "after", "-w", "json")).GetProperty("header").GetProperty("revision").GetInt64();
            latest = Hash(etcd, revision);
            earlier = Hash(etcd, 35);
            etcd.Stop();
        }

        using StoreFixture store = new(OsFileSystem.Instance, null, null, RealEtcd.DatabaseIn($"{_directory}/data"));
        Assert.Equal(revision, store.Store.CurrentRevision);
        Assert.Equal(30, store.Store.CompactRevision);
        Assert.Equal(new HashKvResult(latest, 30, revision), store.HashKv());
        Assert.Equal(new HashKvResult(earlier, 30, 35), store.HashKv(35));
        Assert.Equal(latest, store.Store.HashFromMemory(0).Response!.Hash);
        Assert.Equal(earlier, store.Store.HashFromMemory(35).Response!.Hash);
        Assert.NotEqual(0ul, store.Backend.ConsistentIndex);
        store.Backend.Defragment();
        Assert.Equal(latest, store.HashKv().Hash);
    }

    [RealEtcdFact]
    public void Our_file_passes_etcds_check()
    {
        string path = $"{_directory}/db";
        using (StoreFixture store = new(OsFileSystem.Instance, null, null, path))
        {
            for (int i = 0; i < 300; i++)
                store.Put($"key{i % 50:d3}", new string('v', i));
            store.Compact(200);
            store.Backend.SetLastApplied(new(2, 300));
            store.Backend.CommitNow();
            store.Delete("key000", "key010");
            store.Backend.CommitNow();
            store.Backend.Defragment();
        }

        JsonElement status = Json(RealEtcd.Run("etcdutl", ["snapshot", "status", path, "-w", "json"]));
        Assert.Equal(302, status.GetProperty("revision").GetInt64());
    }

    public void Dispose() => System.IO.Directory.Delete(_directory, recursive: true);

    private static void Load(RealEtcd etcd)
    {
        for (int i = 0; i < 24; i++)
            etcd.Control("put", $"key{i % 7}", $"value{i}");
        for (int i = 0; i < 4; i++)
        {
            etcd.Control("del", $"key{i}");
            etcd.ControlWith($"\nput key{i} again\ndel key{i + 3}\nput other{i} x\n\n\n", "txn");
            etcd.Control("put", $"late{i}", "y");
        }
    }

    private static uint Hash(RealEtcd etcd, long revision) =>
        Json(etcd.Control("endpoint", "hashkv", "--rev", $"{revision}", "-w", "json"))[0].GetProperty("HashKV").GetProperty("hash").GetUInt32();

    private static JsonElement Json(string text)
    {
        using JsonDocument document = JsonDocument.Parse(text);
        return document.RootElement.Clone();
    }
}
