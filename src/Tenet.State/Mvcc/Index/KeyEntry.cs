using System.Runtime.CompilerServices;
using Tenet.Foundation;

namespace Tenet.State.Mvcc.Index;

/// <summary>
/// A key of the index with its generations (docs/spec/storage.md, 6.1). The newest revision is stored here, older ones in <see
/// cref="History"/>. The newest revision of a deleted key is the deletion; the empty generation after it needs no space.
/// </summary>
internal struct KeyEntry(KeyVersion last, bool deleted, KeyHistory? older)
{
    private int _sub = (int)last.Modified.Sub;
    private long _main = last.Modified.Main;
    private long _created = last.CreateRevision;

    // The number of changes in the generation, with the deletion that has ended it.
    private long _version = last.Version;

    public KeyHistory? History { get; private set; } = older;

    public bool IsLive { get; private set; } = !deleted;

    public readonly Revision Newest => new(_main, _sub);

    /// <summary>The newest put or deletion.</summary>
    public readonly KeyVersion Last => new(Newest, _created, _version);

    /// <summary>The memory of its history.</summary>
    public readonly long HistoryBytes => History?.Bytes ?? 0;

    /// <summary>The revision from which on the index has the key as existing, or as deleted.</summary>
    public readonly long Turnover => IsLive && History is { } history ? RevisionAt(history.NewestStart).Main : _main;

    private readonly PackedRevision Packed => new(_main, _sub);

    /// <summary>Adds a put.</summary>
    public void Put(Revision revision)
    {
        bool created = !IsLive;
        Advance(revision);
        if (created)
        {
            _created = revision.Main;
            _version = 1;
            IsLive = true;
        }
        else
        {
            _version++;
        }
    }

    /// <summary>Adds a deletion, which ends the generation. Returns false and changes nothing if the key is deleted already.</summary>
    public bool Delete(Revision revision)
    {
        if (!IsLive)
            return false;
        Advance(revision);
        _version++;
        IsLive = false;
        return true;
    }

    /// <summary>Gets the key at a revision; false if it did not exist or the revision is compacted.</summary>
    public readonly bool TryGet(long at, out KeyVersion version)
    {
        version = default;
        if (_main <= at)
        {
            if (!IsLive)
                return false;
            version = new KeyVersion(Newest, _created, _version);
            return true;
        }

        return History != null && TryGetOlder(History, at, out version);
    }

    /// <summary>Gets the key as it was just before a position in the history, which may be in the middle of a transaction.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly bool TryGetBefore(Revision before, out KeyVersion version)
    {
        if (_main > before.Main || (_main == before.Main && _sub >= before.Sub))
            return TryGetOlderBefore(before, out version);
        version = IsLive ? Last : default;
        return IsLive;
    }

    /// <summary>True if the key existed just before a position in the history.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly bool ExistsBefore(Revision before) => _main < before.Main || Turnover < before.Main ? IsLive : TryGetBefore(before, out _);

    /// <summary>Counts the puts and deletions up to the end of a revision.</summary>
    public readonly int CountUpTo(long at)
    {
        int older = History?.Count ?? 0;
        if (_main <= at)
            return older + 1;
        return History is null ? 0 : History.LastAt(0, older, at) + 1;
    }

    /// <summary>Gets one of the puts and deletions; the oldest has the index 0.</summary>
    public readonly Revision RevisionAt(int index) => index < History?.Count ? History[index].Unpack() : Newest;

    public readonly bool IsDeletionAt(int index) => index < History?.Count ? History.EndsGeneration(index) : !IsLive;

    /// <summary>Gets the effect of a compaction at a revision (docs/spec/storage.md, 6.2).</summary>
    public readonly CompactionChoice Choose(long at)
    {
        if (History is { } history)
        {
            for (int i = 0; i < history.EndedCount; i++)
            {
                int end = history.Ended(i).End;
                if (history[end - 1].Main < at)
                    continue;
                int start = history.StartOf(i);
                int kept = history.LastAt(start, end, at);
                return kept < 0
                    ? new CompactionChoice { Drop = start }
                    : new CompactionChoice { HasKept = true, Kept = history[kept].Unpack(), KeptEndsGeneration = kept == end - 1, Drop = kept };
            }
        }

        if (!IsLive && _main < at)
            return new CompactionChoice { RemoveKey = true };
        if (_main <= at)
            return new CompactionChoice { HasKept = true, Kept = Newest, KeptEndsGeneration = !IsLive, Drop = History?.Count ?? 0 };
        if (History == null)
            return default;
        int newestStart = History.NewestStart;
        int last = History.LastAt(newestStart, History.Count, at);
        return last < 0
            ? new CompactionChoice { Drop = newestStart }
            : new CompactionChoice { HasKept = true, Kept = History[last].Unpack(), Drop = last };
    }

    /// <summary>Drops the oldest revisions before the newest one.</summary>
    public void DropOldest(int count)
    {
        if (count == 0)
            return;
        if (count == History!.Count)
            History = null;
        else
            History.DropOldest(count);
    }

    /// <summary>True if the index still refers to this revision of the key.</summary>
    public readonly bool Holds(Revision revision)
    {
        if (Newest == revision)
            return true;
        if (History == null)
            return false;
        for (int i = History.LastAt(0, History.Count, revision.Main); i >= 0 && History[i].Main == revision.Main; i--)
        {
            if (History[i].Sub == revision.Sub)
                return true;
        }

        return false;
    }

    private void Advance(Revision revision)
    {
        Invariant.That(revision > Newest, $"a key modified at {Newest} cannot change at {revision}");
        History ??= new KeyHistory();
        History.Append(Packed);
        if (!IsLive)
            History.EndGeneration(_created, _version);
        _main = revision.Main;
        _sub = checked((int)revision.Sub);
    }

    private readonly bool TryGetOlderBefore(Revision before, out KeyVersion version)
    {
        version = default;
        if (History is not { } history)
            return false;
        int found = history.LastAt(0, history.Count, before.Main);
        while (found >= 0 && history[found].Unpack() >= before)
            found--;
        if (found < 0)
            return false;
        if (found >= history.NewestStart)
        {
            version = new KeyVersion(history[found].Unpack(), _created, _version - (history.Count - found));
            return true;
        }

        int i = history.EndedCount - 1;
        while (history.StartOf(i) > found)
            i--;
        ref readonly KeyHistory.EndedGeneration generation = ref history.Ended(i);
        int deletion = generation.End - 1;
        version = new KeyVersion(history[found].Unpack(), generation.Created, generation.Version - (deletion - found));
        return found != deletion;
    }

    private readonly bool TryGetOlder(KeyHistory history, long at, out KeyVersion version)
    {
        version = default;
        int end = history.Count;
        int start = history.NewestStart;
        if (start < end && history[start].Main <= at)
        {
            int found = history.LastAt(start, end, at);
            version = new KeyVersion(history[found].Unpack(), _created, _version - (end - found));
            return true;
        }

        for (int i = history.EndedCount - 1; i >= 0; i--)
        {
            ref readonly KeyHistory.EndedGeneration generation = ref history.Ended(i);
            if (history[generation.End - 1].Main <= at)
                return false;
            start = history.StartOf(i);
            if (history[start].Main > at)
                continue;
            int found = history.LastAt(start, generation.End, at);
            version = new KeyVersion(history[found].Unpack(), generation.Created, generation.Version - (generation.End - 1 - found));
            return true;
        }

        return false;
    }
}

/// <summary>The state of a key at a revision.</summary>
internal readonly record struct KeyVersion(Revision Modified, long CreateRevision, long Version);

/// <summary>The effect of a compaction on a key.</summary>
internal readonly struct CompactionChoice
{
    /// <summary>True if a revision at or before that of the compaction is kept.</summary>
    public bool HasKept { get; init; }

    /// <summary>That revision.</summary>
    public Revision Kept { get; init; }

    /// <summary>True if the kept revision is a deletion. The compaction keeps it, but the hash excludes it.</summary>
    public bool KeptEndsGeneration { get; init; }

    /// <summary>The number of oldest revisions to drop.</summary>
    public int Drop { get; init; }

    /// <summary>True if nothing of the key remains.</summary>
    public bool RemoveKey { get; init; }
}
