using System.Collections;
using Tenet.State.Backends;

namespace Tenet.State.Mvcc;

/// <summary>
/// Computes the hash of HashKV from the table of records (docs/spec/storage.md, 6.9). A block that counts as a whole costs as much as one record.
/// </summary>
/// <param name="table">The records.</param>
/// <param name="dropped">Those that do not count if they are compacted; null for none.</param>
/// <param name="compact">The compact revision.</param>
/// <param name="revision">The last revision that counts.</param>
internal sealed class TableHash(RecordBlocks table, RecordSet? dropped, long compact, long revision)
{
    private RunChecksum _run = new(HistoryHash.Empty.Value, 0);
    private int _next;

    /// <summary>True if no compacted record counts.</summary>
    public bool DropsAll { get; init; }

    /// <summary>Passes about so many blocks and records.</summary>
    /// <returns>True if the hash is complete.</returns>
    public bool TryFinish(long limit)
    {
        for (; _next < table.Count && table[_next] is var block && block.First.Main <= revision; _next++)
        {
            if (limit <= 0)
                return false;
            limit -= Add(block);
        }

        return true;
    }

    /// <summary>Does the rest, and gets the hash.</summary>
    public uint Finish()
    {
        TryFinish(long.MaxValue);
        return _run.Value;
    }

    /// <returns>The cost.</returns>
    private int Add(RecordBlock block)
    {
        BitArray? marks = dropped?.MarksAt(_next);
        bool isRecent = block.First.Main > compact && block.Last.Main <= revision;
        bool isKept = block.Last.Main < compact && marks is null && !DropsAll;
        if (isRecent || isKept)
        {
            _run = _run.Then(block.Run);
            return 1;
        }

        for (int i = 0; i < block.Count; i++)
        {
            RecordRow row = block[i];
            if (row.Revision.Main <= revision && HistoryHash.Includes(row.Key, compact, DropsAll || marks?[i] == true))
                _run = _run.Then(row.Run);
        }

        return block.Count;
    }
}
