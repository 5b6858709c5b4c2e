namespace Tenet.State.Mvcc.Index;

/// <summary>Keys from <see cref="Start"/> on, up to before <see cref="End"/> or without end (docs/spec/api.md, 2.2, key ranges).</summary>
internal readonly ref struct KeyRange
{
    private KeyRange(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, bool single, bool unbounded)
    {
        Start = start;
        End = end;
        IsSingle = single;
        IsUnbounded = unbounded;
    }

    public ReadOnlySpan<byte> Start { get; }

    public ReadOnlySpan<byte> End { get; }

    /// <summary>True for the single key <see cref="Start"/>.</summary>
    public bool IsSingle { get; }

    /// <summary>True if there is no upper limit.</summary>
    public bool IsUnbounded { get; }

    /// <summary>True if the range cannot contain any key.</summary>
    public bool IsEmpty => !IsSingle && !IsUnbounded && End.SequenceCompareTo(Start) <= 0;

    public static KeyRange All => new([], [], single: false, unbounded: true);

    /// <summary>Creates the range of a request.</summary>
    public static KeyRange Of(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) => rangeEnd switch
    {
        [] => new(key, [], single: true, unbounded: false),
        [0] => new(key, [], single: false, unbounded: true),
        _ => new(key, rangeEnd, single: false, unbounded: false),
    };

    /// <summary>True if the range contains a key.</summary>
    public bool Contains(ReadOnlySpan<byte> key) => IsSingle
        ? key.SequenceEqual(Start)
        : key.SequenceCompareTo(Start) >= 0 && (IsUnbounded || key.SequenceCompareTo(End) < 0);

    /// <summary>Gets the same range with another start.</summary>
    public KeyRange From(ReadOnlySpan<byte> start) => new(start, End, IsSingle, IsUnbounded);

    /// <summary>Gets the keys from the same start up to before a key. Unlike in a request, no end has a special meaning.</summary>
    public KeyRange Until(ReadOnlySpan<byte> end) => new(Start, end, single: false, unbounded: false);
}
