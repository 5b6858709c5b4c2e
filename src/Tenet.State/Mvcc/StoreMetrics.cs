using Tenet.Foundation.Metrics;

namespace Tenet.State.Mvcc;

/// <summary>Counts the store's operations by etcd's rules, so that a dashboard keeps its meaning after a migration. Any thread.</summary>
internal sealed class StoreMetrics(MetricRegistry registry)
{
    private readonly Counter _ranges = registry.Counter(
        "etcd_mvcc_range_total", "Reads of the store: ranges, comparisons, lookups for prev_kv, ignore_value or ignore_lease, and one for each compaction.");

    private readonly Counter _puts = registry.Counter("etcd_mvcc_put_total", "Put operations applied here.");

    private readonly Counter _deletes = registry.Counter(
        "etcd_mvcc_delete_total", "Delete operations applied here, however many keys each finds. A revoked lease counts one for each key.");

    private readonly Counter _transactions = registry.Counter(
        "etcd_mvcc_txn_total", "Store transactions of more than one read, put or delete. A Txn that writes has two: its comparisons, and its operations.");

    private readonly Gauge _putBytes = registry.Gauge("etcd_debugging_mvcc_total_put_size_in_bytes", "Bytes of keys and values put since the start.");

    public double Reads => _ranges.Value;

    /// <summary>Adds the operations of one store transaction.</summary>
    public void Add(in OperationCounts counts)
    {
        if (counts.Reads + counts.Puts + counts.Deletes > 1)
            _transactions.Increment();
        if (counts.Reads > 0)
            _ranges.Add(counts.Reads);
        if (counts.Deletes > 0)
            _deletes.Add(counts.Deletes);
        if (counts.Puts == 0)
            return;
        _puts.Add(counts.Puts);
        _putBytes.Add(counts.PutBytes);
    }

    /// <summary>Adds a store transaction that only reads.</summary>
    public void AddReads(int reads) => Add(new OperationCounts { Reads = reads });

    /// <summary>Adds the previous values that one watcher gets. etcd reads each by itself, for every event that did not create its key.</summary>
    public void AddWatchReads(int reads) => _ranges.Add(reads);
}

/// <summary>What one store transaction has executed.</summary>
internal record struct OperationCounts(long Reads, long Puts, long PutBytes, long Deletes);
