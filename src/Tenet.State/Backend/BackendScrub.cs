using Tenet.State.Mvcc;

namespace Tenet.State.Backends;

/// <summary>
/// One pass over all buckets, in steps. It verifies each page, and compares each record of the history with the table. Records that are written after
/// its start are left to the next pass, so it ends under any load.
/// </summary>
internal sealed class BackendScrub(Backend backend)
{
    private RecordTable? _table;
    private Revision _last;
    private long _unprotectedUpTo;
    private Bucket _bucket;
    private byte[] _next = [];

    /// <summary>Reads on.</summary>
    /// <param name="beforeRead">Receives the offset and length of each part of the file, before it is read through the mapping.</param>
    /// <param name="isEnough">Returns true to end the step. A step passes at least one record.</param>
    /// <returns>False when the pass is complete.</returns>
    /// <exception cref="Foundation.CorruptionException">The database is damaged.</exception>
    public bool Step(Action<long, int> beforeRead, Func<bool> isEnough)
    {
        using BackendRead read = backend.OpenRead();
        if (read.Records.Table != _table)
            Begin(read.Records);
        for (; Enum.IsDefined(_bucket); _bucket++)
        {
            if (!TryFinish(read.Scan(_bucket, _next, isCompared: true, beforeRead), isEnough))
                return true;
            _next = [];
        }

        // A record that is right, in a page with a checksum, needs no comparison any more: every later copy of the page is verified.
        _table?.UnprotectedUpTo = Math.Min(_table.UnprotectedUpTo, _unprotectedUpTo);
        return false;
    }

    /// <summary>A leader's snapshot brings another table, and the pass begins again.</summary>
    private void Begin(RecordView records)
    {
        _table = records.Table;
        _last = _table is not null && records.All() is [.., var newest] ? newest.Last : default;
        (_unprotectedUpTo, _bucket, _next) = (-1, default, []);
    }

    private bool TryFinish(BackendCursor cursor, Func<bool> isEnough)
    {
        for (bool isFirst = true; cursor.MoveNext(); isFirst = false)
        {
            if (_bucket == Bucket.Key && _table is not null && !TryNote(cursor))
                return true;
            if (!isFirst && isEnough())
            {
                _next = cursor.Key.ToArray();
                return false;
            }
        }

        return true;
    }

    /// <returns>False if the record is newer than the pass.</returns>
    private bool TryNote(BackendCursor cursor)
    {
        if (!Revision.TryRead(cursor.Key, out Revision revision, out _) || revision > _last)
            return false;
        if (cursor.LacksChecksum)
            _unprotectedUpTo = revision.Main;
        return true;
    }
}
