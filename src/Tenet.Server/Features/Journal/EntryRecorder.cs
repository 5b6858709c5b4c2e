using Tenet.Foundation.Files;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.State.Apply;

namespace Tenet.Server.Features.Journal;

/// <summary>Keeps the journal of the entries that the member applies, and its file. Any thread, unless a method names one.</summary>
/// <param name="member">The member.</param>
/// <param name="files">Its disk.</param>
/// <param name="currency">Judges which entries are late.</param>
/// <param name="guard">The lock of <see cref="RevisionTimes"/>, which guards the journal too.</param>
internal sealed class EntryRecorder(LocalMember member, IFileSystem files, Currency currency, Lock guard)
{
    private readonly JournalFile _file = new(files, member.Options.MemberDirectory, member.ClusterId);
    private Journal _journal = new();
    private JournalAnchor _anchor;
    private bool _isReplaced;
    private long _quietUntil;
    private ulong _begun;
    private (long Revision, long Time) _before;

    /// <summary>The last entry that the member has begun to apply. It has its record when the applied index reaches it.</summary>
    public ulong Begun => Volatile.Read(ref _begun);

    private long Now => MillisecondOf(member.Clock.GetUtcNow());

    public static long MillisecondOf(DateTimeOffset time) => Math.Max(1, time.ToUnixTimeMilliseconds());

    /// <summary>Called at a start, before any other method.</summary>
    public void Recover(JournalRecovery recovery)
    {
        if (recovery.Run(_file, Now) is { } found)
            (_journal, _anchor) = found;
        else
            _isReplaced = true;
    }

    /// <summary>Before an entry or a snapshot changes the database. Apply loop.</summary>
    public void Begin(ulong index, long revision)
    {
        Volatile.Write(ref _begun, index);
        _before = (revision, Now);
    }

    /// <summary>After that entry, and before the applied index reaches it. Apply loop.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="request">Its request, if it has one.</param>
    /// <param name="requestId">The ID in its data; 0 for none.</param>
    /// <param name="revision">The revision after it.</param>
    /// <param name="now">A timestamp of the member's clock.</param>
    public void Applied(in Entry entry, InternalRaftRequest? request, ulong requestId, long revision, long now)
    {
        EntryAuthor? author = request is null || revision == _before.Revision ? null : EntryAuthor.Of(request, entry.Data.Span, member.Options.ClientCertAuth);
        lock (guard)
            Add(new EntryRecord(entry.Index, revision, _before.Time, !currency.IsCurrent(now), author), entry.Term, requestId);
    }

    /// <summary>After that snapshot, and before the applied index reaches it. Apply loop.</summary>
    public void Installed(Snapshot snapshot, long revision)
    {
        lock (guard)
            Add(new EntryRecord(snapshot.Index, revision, _before.Time, IsLate: true), snapshot.Term, requestId: 0);
    }

    /// <summary>Takes a reading of the clock. The caller holds the lock.</summary>
    /// <param name="wall">The reading.</param>
    /// <param name="quietUntil">The member has every entry that was committed before this time; null if it may be behind.</param>
    public void CheckNeedsLock(DateTimeOffset wall, DateTimeOffset? quietUntil)
    {
        long now = MillisecondOf(wall);
        if (now < _journal.End.Time)
            Repeat(now, isLate: true);
        _quietUntil = quietUntil is { } quiet ? MillisecondOf(quiet) : Math.Min(_quietUntil, now);
    }

    public JournalBlock[] Blocks()
    {
        lock (guard)
            return _journal.Blocks();
    }

    /// <summary>Records until when the last state is known to have lasted. Called after the member's last turn.</summary>
    public void Stop()
    {
        lock (guard)
            AddQuiet(Now);
    }

    /// <summary>Writes what is new to the file. One caller at a time.</summary>
    /// <exception cref="IOException">The file cannot be written. The next call writes all of it again.</exception>
    public void Save(bool syncs)
    {
        // Such a member never starts from its files again.
        if (member.Options.HasFilesInMemory)
            return;
        (List<JournalPiece> pieces, JournalAnchor anchor, bool isWhole) = TakeUnsaved();
        if (isWhole)
            _file.Rewrite(pieces, anchor);
        else
            _file.Append(pieces, anchor, syncs);
    }

    private void Add(in EntryRecord record, ulong term, ulong requestId)
    {
        if (Contradicts(record, term))
            (_journal, _anchor, _isReplaced) = (new Journal(), default, true);

        // After a crash the journal can be ahead of the database. Its records have the true times.
        if (record.Index <= _anchor.Index)
            return;
        if (record.IsLate)
            AddQuiet(record.Time);
        _journal.Add(record);
        _anchor = _anchor.After(record.Index, term, requestId);
    }

    private bool Contradicts(in EntryRecord record, ulong term)
    {
        bool isLater = term > _anchor.Term || record.Revision > _journal.End.Revision;
        bool isEarlier = term < _anchor.Term || record.Revision < _journal.End.Revision;
        return (isLater && record.Index <= _anchor.Index) || (isEarlier && record.Index >= _anchor.Index);
    }

    private void AddQuiet(long now)
    {
        if (_anchor.Index > 0 && _quietUntil > _journal.End.Time && _quietUntil <= now)
            Repeat(_quietUntil, isLate: false);
    }

    private void Repeat(long time, bool isLate) => _journal.Add(new EntryRecord(_journal.End.Index, _journal.End.Revision, time, isLate));

    private (List<JournalPiece> Pieces, JournalAnchor Anchor, bool IsWhole) TakeUnsaved()
    {
        lock (guard)
        {
            bool isWhole = _isReplaced || _file.NeedsRewrite;
            _isReplaced = false;
            return (_journal.Take(isWhole), _anchor, isWhole);
        }
    }
}
