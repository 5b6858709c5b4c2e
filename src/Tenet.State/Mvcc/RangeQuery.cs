using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>A query for one slice of the key index.</summary>
internal ref struct RangeQuery
{
    public KeyRange Range;

    /// <summary>The query sees the changes before this position.</summary>
    public Revision Before;

    /// <summary>The maximum number of keys to find; 0 for all of the slice.</summary>
    public long Limit;

    /// <summary>True to begin at the end of the range.</summary>
    public bool IsDescending;

    /// <summary>True to collect create revisions and versions.</summary>
    public bool WithDetails;

    /// <summary>True to collect the keys.</summary>
    public bool WithKeys;

    /// <summary>True to collect the keys, with the leases that are known without a record.</summary>
    public bool WithLeases;

    /// <summary>The limits of revisions that keys must pass.</summary>
    public RevisionFilter Filter;
}
