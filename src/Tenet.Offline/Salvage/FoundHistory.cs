using Tenet.Bolt.Inspection;
using Tenet.Foundation.Files;
using Tenet.State.Backends;
using Tenet.State.Backends.Checkpoints;
using Tenet.State.Mvcc;

namespace Tenet.Offline.Salvage;

/// <summary>A record of the history, and where its value is in the spool.</summary>
internal readonly record struct FoundRecord(RecordRow Row, long Offset, Trust Trust, bool IsStray = false);

/// <summary>Between these two revisions, records may be missing or wrong.</summary>
internal readonly record struct Gap(Revision After, Revision Before)
{
    public static readonly Revision NoEnd = new(long.MaxValue, 0);

    /// <summary>The last transaction that can have a record in it.</summary>
    public long Last => Before.Sub == 0 ? Before.Main - 1 : Before.Main;

    public bool Contains(Revision revision) => After < revision && revision < Before;
}

/// <summary>The readable records of the history, in order. Their values wait in a spool, because a failing disk may not give them twice.</summary>
internal sealed class FoundHistory(FoundDatabase database, IFile spool)
{
    private long _spooled;

    public List<FoundRecord> Records { get; private set; } = [];

    /// <summary>The places between sound records where something else may have been.</summary>
    public List<Gap> Gaps { get; private set; } = [];

    public bool IsWhole => Gaps.Count == 0 && Records.TrueForAll(static record => record.Trust == Trust.Sound);

    /// <param name="revision">The revision of the database; 0 if only its records tell.</param>
    public void Read(long revision)
    {
        GapFinder unsound = new(database.WholeAfter, Trust.Sound);
        GapFinder unread = new(database.WholeAfter, Trust.Unchecked);
        foreach (FoundPage leaf in database.Leaves(Bucket.Key))
        {
            Trust ofNames = TrustInNames(leaf);
            foreach (FoundItem item in leaf.Items.Count == 0 && leaf.Trust != Trust.Sound ? [default] : leaf.Items)
            {
                StoredRevision? key = KeyOf(item);

                // A commit that did not finish may have reused a page of the state before the last.
                if (revision > 0 && key?.Revision.Main > revision)
                    key = null;
                unsound.Add(key?.Revision, ofNames);
                unread.Add(key?.Revision, leaf.Trust);
                if (key is not null)
                    Records.Add(Spool(key.Value, item.Value.Span, leaf.Trust));
            }
        }

        Gaps = unsound.Finish(revision);
        if (unread.Finish(revision) is [_, ..] lost)
            AddStrays(lost);

        // A deletion does not repeat its revision, so only its distance from the puts shows a damaged one.
        long highest = Records.Where(static record => !record.Row.Key.IsTombstone).Select(static record => record.Row.Revision.Main).Append(database.WholeAfter).Max() + Records.Count;
        Records.RemoveAll(record => record.Trust != Trust.Sound && record.Row.Revision.Main > highest);
        Records.Sort(static (left, right) => (left.Row.Revision, left.Trust).CompareTo((right.Row.Revision, right.Trust)));
    }

    /// <summary>A checkpoint names every record with its key and checksum. So no gap remains, and each record is either sound or lost.</summary>
    /// <exception cref="IOException">The checkpoint cannot be read. Nothing has changed.</exception>
    public void Confirm(LiveSummaries summaries)
    {
        List<FoundRecord> confirmed = [];
        int next = 0;
        while (summaries.TryRead(out RecordSummary summary))
        {
            RecordRow wanted = new(summary.Revision, summary.Length, summary.Checksum);
            while (next < Records.Count && Records[next].Row.Revision <= wanted.Revision && Records[next].Row != wanted)
                next++;

            // The record of a deletion has only the key, so it can be made again.
            confirmed.Add(next < Records.Count && Records[next].Row == wanted
                ? new FoundRecord(wanted, Records[next].Offset, Trust.Sound)
                : Spool(wanted.Key, KeyValueRecord.Encode(new KeyValueFields { Key = summary.Key }), wanted.Key.IsTombstone ? Trust.Sound : Trust.Damaged));
        }

        (Records, Gaps) = (confirmed, []);
    }

    public byte[] ValueOf(FoundRecord record)
    {
        byte[] value = new byte[record.Row.Length - record.Row.Key.KeyLength];
        spool.Read(value, record.Offset);
        return RecordRow.Of(record.Row.Key, value) == record.Row ? value : throw new IOException($"{spool.Path} has changed since it was written. Write the snapshot to another disk");
    }

    /// <summary>A record changes no other key than the one that it names. So a leaf whose names can be believed is no gap, whatever its values are.</summary>
    private static Trust TrustInNames(FoundPage leaf)
    {
        static int BytesOf(FoundItem item) => KeyValueRecord.TryRead(item.Value.Span, out KeyValueFields fields) ? fields.Key.Length : item.Value.Length;
        return leaf.IsOnlyTooLarge && leaf.Items.Sum(BytesOf) <= FoundPage.CorrectedBytesMax ? Trust.Sound : leaf.Trust;
    }

    /// <returns>Null if no version writes such a record. An empty one is that of a raised revision.</returns>
    private static StoredRevision? KeyOf(FoundItem item)
    {
        if (!Revision.TryRead(item.Key.Span, out Revision revision, out bool isTombstone) || revision is { Main: 0 } or { Sub: > int.MaxValue })
            return null;
        bool isRecord = KeyValueRecord.TryRead(item.Value.Span, out KeyValueFields fields) && !fields.Key.IsEmpty && (isTombstone || fields.ModRevision == revision.Main);
        return isRecord || item.Value.IsEmpty ? new StoredRevision(revision, isTombstone) : null;
    }

    /// <summary>The leaves below a lost branch are still in the file. But so are free ones, whose keys may have been deleted and compacted.</summary>
    private void AddStrays(List<Gap> gaps)
    {
        foreach (FoundPage leaf in database.File.AllLeaves())
        {
            if (leaf.Items.Count == 0 || KeyOf(leaf.Items[0]) is not { } first || KeyOf(leaf.Items[^1]) is not { } last)
                continue;
            List<Gap> near = gaps.FindAll(gap => gap.After < last.Revision && first.Revision < gap.Before);
            foreach (FoundItem item in leaf.Items)
            {
                if (KeyOf(item) is { } key && near.Exists(gap => gap.Contains(key.Revision)))
                    Records.Add(Spool(key, item.Value.Span, Trust.Unchecked) with { IsStray = true });
            }
        }
    }

    private FoundRecord Spool(StoredRevision key, ReadOnlySpan<byte> value, Trust trust)
    {
        spool.Write(value, _spooled);
        _spooled += value.Length;
        return new FoundRecord(RecordRow.Of(key, value), _spooled - value.Length, trust);
    }

    /// <summary>Finds the gaps between the records that have at least some trust.</summary>
    private sealed class GapFinder(long wholeAfter, Trust least)
    {
        private readonly List<Gap> _gaps = [];
        private Revision _last;
        private bool _isOpen;

        public void Add(Revision? found, Trust trust)
        {
            if (found is not { } revision || trust > least || revision <= _last)
            {
                _isOpen = true;
                return;
            }

            bool isNext = revision.Main <= wholeAfter || revision == new Revision(_last.Main, _last.Sub + 1) || revision == new Revision(Math.Max(_last.Main, wholeAfter) + 1, 0);
            if (_isOpen || !isNext)
                _gaps.Add(new Gap(_last, revision));
            (_last, _isOpen) = (revision, false);
        }

        public List<Gap> Finish(long revision) => _isOpen || Math.Max(_last.Main, wholeAfter) < revision ? [.. _gaps, new Gap(_last, Gap.NoEnd)] : _gaps;
    }
}
