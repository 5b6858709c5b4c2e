namespace Tenet.Utl.Doctor;

/// <summary>The terms of consecutive entries, stored as runs of equal terms. Setting an entry removes all later ones.</summary>
internal sealed class TermRuns
{
    private readonly List<(ulong First, ulong Term)> _runs = [];

    /// <summary>The index of the first entry; 0 if there is none.</summary>
    public ulong First => _runs.Count == 0 ? 0 : _runs[0].First;

    /// <summary>The index of the last entry; 0 if there is none.</summary>
    public ulong Last { get; private set; }

    /// <summary>The term of the entry at an index; null if there is none.</summary>
    public ulong? At(ulong index)
    {
        if (_runs.Count == 0 || index < First || index > Last)
            return null;
        return _runs[_runs.FindLastIndex(run => run.First <= index)].Term;
    }

    /// <summary>Sets the term of an entry and removes later ones.</summary>
    public void Put(ulong index, ulong term)
    {
        while (_runs.Count > 0 && _runs[^1].First >= index)
            _runs.RemoveAt(_runs.Count - 1);
        if (_runs.Count == 0 || _runs[^1].Term != term)
            _runs.Add((index, term));
        Last = index;
    }

    public void Clear()
    {
        _runs.Clear();
        Last = 0;
    }
}
