using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Tenet.Bench.Cluster;
using Tenet.Bench.Http2;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Capacity;

/// <summary>Numbered objects with keys like those of Kubernetes. Keys and values follow from the numbers, so answers can be checked. One load runs at a time.</summary>
internal sealed class ObjectSet(int count, int valueBytes)
{
    private const string Txn = "/etcdserverpb.KV/Txn";
    private const int TxnBytes = 32_000;
    private const int TxnOperations = 128;
    private const int BytesBesideValue = 80;
    private const int Replicas = 10;
    private const int Namespaces = 1_000;
    private const int Samples = 1_000;
    private static readonly string[] Kinds = ["pods", "events", "secrets", "configmaps", "endpointslices"];
    private static readonly byte[] Digits = new Random(7).GetItems("0123456789abcdef"u8, 4 << 20);
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    private readonly int _batch = Math.Min(Math.Min(count, TxnOperations), TxnBytes / (valueBytes + BytesBesideValue));
    private readonly int[] _writes = new int[count];
    private readonly Random _random = new(1);

    public int Count => count;

    /// <summary>Creates all objects, in transactions. Successive keys are far apart.</summary>
    public Task StoreAsync(int port) => WriteInTransactionsAsync(port, count, static done => done);

    /// <summary>Updates random objects, in transactions.</summary>
    public Task AgeAsync(int port, int updates) => WriteInTransactionsAsync(port, updates, _ => _random.Next(count));

    /// <summary>Updates random objects, each with its own put: at an even pace, or as fast as the server answers.</summary>
    public Task UpdateAsync(int port, int updates, double perSecond = double.PositiveInfinity)
    {
        long began = Stopwatch.GetTimestamp();
        int done = 0;
        return RunAsync(port, Requests.Put, 128, buffer =>
        {
            if (done >= Stopwatch.GetElapsedTime(began).TotalSeconds * perSecond)
                return -1;
            return done++ < updates ? Write(Put(_random.Next(count)), buffer) : 0;
        });
    }

    /// <summary>Fails unless the member has the right number of keys, and the right values in a sample.</summary>
    /// <param name="port">Where the member serves clients.</param>
    /// <param name="versions">Whether to check versions too. They are known if this set made all writes, and all were acknowledged.</param>
    public async Task CheckAsync(int port, bool versions)
    {
        using MemberCalls calls = new(port);
        RangeResponse all = await ReadAsync(calls, new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0), CountOnly = true });
        if (all.Count != count)
            throw new InvalidOperationException($"the member has {all.Count} keys instead of {count}");
        for (int number = 0; number < count; number += count / Samples + 1)
        {
            RangeResponse one = await ReadAsync(calls, new() { Key = Key(number) });
            if (one.Kvs is not [var found] || found.Value != Value(number))
                throw new InvalidOperationException($"{Key(number).ToStringUtf8()} is missing or has a wrong value");
            if (versions && found.Version != _writes[number])
                throw new InvalidOperationException($"{Key(number).ToStringUtf8()} has version {found.Version} instead of {_writes[number]}");
        }
    }

    private static async Task<RangeResponse> ReadAsync(MemberCalls calls, RangeRequest request)
    {
        // A learner refuses linearizable reads.
        request.Serializable = true;
        return await calls.CallAsync(Requests.Range, request, RangeResponse.Parser, MaxWait) ?? throw new InvalidOperationException("the member did not answer a read");
    }

    private static async Task RunAsync(int port, string path, int depth, NextRequest next)
    {
        using UnaryConnection connection = new(path, depth, next, false);
        await connection.ConnectAsync(port);
        await connection.RunAsync();
        Load.Check(connection);
    }

    private static int Write(IMessage request, Span<byte> buffer)
    {
        byte[] frame = Requests.Frame(request);
        frame.CopyTo(buffer);
        return frame.Length;
    }

    /// <summary>Different numbers give different results.</summary>
    private static uint Scatter(int number) => unchecked((uint)number * 2_654_435_761);

    private Task WriteInTransactionsAsync(int port, int writes, Func<int, int> choose)
    {
        int done = 0;
        return RunAsync(port, Txn, 64, buffer =>
        {
            // A transaction may put a key only once.
            HashSet<int> chosen = [];
            while (chosen.Count < _batch && done < writes)
                chosen.Add(choose(done++));
            TxnRequest txn = new() { Success = { chosen.Select(number => new RequestOp { RequestPut = Put(number) }) } };
            return chosen.Count == 0 ? 0 : Write(txn, buffer);
        });
    }

    private PutRequest Put(int number)
    {
        _writes[number]++;
        return new PutRequest { Key = Key(number), Value = Value(number) };
    }

    /// <summary>60 to 70 bytes. The replicas of a workload differ in their last five.</summary>
    private ByteString Key(int number)
    {
        (int replica, int workload) = Math.DivRem(number, count / Replicas + 1);
        uint hash = Scatter(workload);
        string kind = Kinds[hash / Namespaces % Kinds.Length];
        return ByteString.CopyFromUtf8(string.Create(
            CultureInfo.InvariantCulture, $"/registry/{kind}/namespace-{hash % Namespaces:D4}/application-{hash % 997:D3}-{hash:x8}-{Scatter(number) >> 16:x4}{replica}"));
    }

    private ByteString Value(int number) => UnsafeByteOperations.UnsafeWrap(Digits.AsMemory((int)(Scatter(number) % (Digits.Length - valueBytes)), valueBytes));
}
