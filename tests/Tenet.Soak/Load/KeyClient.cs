using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Soak.Load;

/// <summary>A client that reads and writes the same keys as the others, about twenty times a second.</summary>
internal sealed class KeyClient(Calls calls, ICallInvoker client, SeededRandom random)
{
    private long _seenRevision = 1;

    public async Task RunAsync(CancellationToken stop)
    {
        while (await Pause.ForAsync(TimeSpan.FromMilliseconds(random.Next(20, 70)), stop))
        {
            ByteString key = Keys.Of($"small/{random.Next(16)}");
            await (random.Next(100) switch
            {
                < 22 => calls.MakeAsync(client, KvMethods.Put, new PutRequest { Key = key, Value = Keys.NewValue(), PrevKv = random.Chance(0.3) }),
                < 37 => calls.MakeAsync(client, KvMethods.Put, new PutRequest { Key = Keys.Of($"large/{random.Next(200)}"), Value = Keys.LargeValue(random) }),
                < 40 => calls.MakeAsync(client, KvMethods.Range, new RangeRequest { Key = Keys.Of($"large/{random.Next(200)}") }),
                < 45 => calls.MakeAsync(client, KvMethods.DeleteRange, new DeleteRangeRequest { Key = key }),
                < 50 => calls.MakeAsync(client, KvMethods.Txn, Move(key)),
                < 55 => ChurnAsync(),
                < 57 => FillQuotaAsync(),
                < 70 => ExchangeAsync(key),
                < 74 => calls.MakeAsync(client, KvMethods.Range, List()),
                < 75 => calls.MakeAsync(client, KvMethods.Range, new RangeRequest { Key = key, Revision = Math.Max(1, _seenRevision - random.Next(15_000)) }),
                _ => calls.MakeAsync(client, KvMethods.Range, new RangeRequest { Key = key, Serializable = random.Chance(0.2) }),
            });
        }
    }

    private RangeRequest List() => new() { Key = Keys.Of("small/"), RangeEnd = Keys.Of("small0"), Limit = random.Next(12), KeysOnly = random.Chance(0.5) };

    /// <summary>One revision with two events.</summary>
    private TxnRequest Move(ByteString key) => new()
    {
        Success = { new RequestOp { RequestDeleteRange = new() { Key = key } }, Put(Keys.Of($"small/moved-{random.Next(4)}")) },
    };

    /// <summary>Keys that come and go, as pods do. A compaction must take each out of the index.</summary>
    private Task ChurnAsync()
    {
        int group = random.Next(10);
        return random.Chance(0.95)
            ? calls.MakeAsync(client, KvMethods.Put, new PutRequest { Key = Keys.Of($"churn/{group}/{random.NextUInt64():x}"), Value = Keys.NewValue() })
            : calls.MakeAsync(client, KvMethods.DeleteRange, new DeleteRangeRequest { Key = Keys.Of($"churn/{group}/"), RangeEnd = Keys.Of($"churn/{group}0") });
    }

    /// <summary>It has twice as many names as the prefix may have keys.</summary>
    private Task FillQuotaAsync()
    {
        ByteString key = Keys.Of($"limited/{random.Next(40)}");
        return random.Chance(0.8)
            ? calls.MakeAsync(client, KvMethods.Put, new PutRequest { Key = key, Value = Keys.NewValue() })
            : calls.MakeAsync(client, KvMethods.DeleteRange, new DeleteRangeRequest { Key = key });
    }

    /// <summary>Compare-and-swap.</summary>
    private async Task ExchangeAsync(ByteString key)
    {
        if (await calls.MakeAsync(client, KvMethods.Range, new RangeRequest { Key = key }) is not { } read)
            return;
        _seenRevision = read.Header.Revision;
        await calls.MakeAsync(client, KvMethods.Txn, new TxnRequest
        {
            Compare = { new Compare { Key = key, Target = Compare.Types.CompareTarget.Mod, ModRevision = read.Kvs.FirstOrDefault()?.ModRevision ?? 0 } },
            Success = { Put(key) },
            Failure = { new RequestOp { RequestRange = new() { Key = key } } },
        });
    }

    private static RequestOp Put(ByteString key) => new() { RequestPut = new() { Key = key, Value = Keys.NewValue() } };
}
