using Tenet.State.Mvcc.Index;

namespace Tenet.Offline.Salvage;

/// <summary>Where the salvaged state may differ from the true one. Everywhere else they are equal.</summary>
internal sealed class Doubts
{
    /// <summary>The keys whose value, lease or existence is not certain.</summary>
    public SortedKeys Keys { get; } = new();

    /// <summary>Keys with a certain value, whose revisions or version may be wrong.</summary>
    public SortedKeys Inexact { get; } = new();

    /// <summary>The leases that may or may not exist.</summary>
    public HashSet<long> Leases { get; } = [];

    /// <summary>The leases that are known only from their keys.</summary>
    public SortedSet<long> StandInLeases { get; } = [];

    /// <summary>True if keys may exist whose names are unknown.</summary>
    public bool HasUnnamed { get; set; }

    public bool IsRevisionOff { get; set; }

    /// <summary>True if the base holds only the newest record of each key.</summary>
    public bool LacksHistory { get; set; }

    /// <summary>True if some leases are missing.</summary>
    public bool LacksLeases { get; set; }

    /// <summary>True if some users or roles are missing.</summary>
    public bool LacksUsers { get; set; }

    /// <summary>True if users may have rights that they did not have.</summary>
    public bool OfUsers { get; set; }

    /// <summary>True if nothing confirms the database's root: its last entry, its alarms, and whether authentication is on.</summary>
    public bool OfRoot { get; set; }

    /// <summary>True if unknown entries may have followed.</summary>
    public bool OfEnd { get; set; }

    public bool OfEverything => OfRoot || OfEnd;

    public bool OfAnyKey => HasUnnamed || Keys.Count > 0;
}

/// <summary>A set of keys that can be asked for a range.</summary>
internal sealed class SortedKeys() : SortedSet<byte[]>(Order)
{
    private static readonly Comparer<byte[]> Order = Comparer<byte[]>.Create(static (left, right) => left.AsSpan().SequenceCompareTo(right));

    public IEnumerable<byte[]> In(KeySpan span)
    {
        KeyRange range = span.Range;
        byte[] first = range.Start.ToArray();
        byte[]? last = range.IsSingle ? first : Max;
        return last is null || Order.Compare(first, last) > 0 ? [] : GetViewBetween(first, last).TakeWhile(key => span.Range.Contains(key));
    }
}
