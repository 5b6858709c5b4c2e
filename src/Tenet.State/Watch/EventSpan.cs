using Tenet.State.Mvcc;

namespace Tenet.State.Watch;

/// <summary>Where the events of a range lie in the history. It stands for events that are too many to hold.</summary>
internal struct EventSpan
{
    public Revision First;
    public Revision Last;
    public int Puts;
    public int Deletes;

    public readonly bool IsEmpty => Puts + Deletes == 0;

    /// <summary>A whole revision, of which it is not known whether it has events of the range.</summary>
    public static EventSpan AllOf(long revision) => new() { First = new Revision(revision, 0), Last = new Revision(revision, long.MaxValue), Puts = 1, Deletes = 1 };

    public void Add(MvccEvent change)
    {
        if (IsEmpty)
            First = change.Revision;
        if (change.Revision > Last)
            Last = change.Revision;
        if (change.IsDelete)
            Deletes++;
        else
            Puts++;
    }

    /// <summary>The number of events that pass a watcher's filters.</summary>
    public readonly int CountFor(Watcher watcher) => (watcher.DropsPuts ? 0 : Puts) + (watcher.DropsDeletes ? 0 : Deletes);
}
