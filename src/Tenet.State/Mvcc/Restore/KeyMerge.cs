using System.Runtime.CompilerServices;
using Tenet.Foundation;
using Tenet.Foundation.Binary;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>Merges sorted sources with a tree of losers. Equal keys come in the order of their sources.</summary>
/// <remarks>
/// It uses offset-value coding. A key's code has the length of the prefix that it shares with the key that it has lost to, and its next byte. Two keys
/// that meet have lost to the same key, so the larger code is the smaller key. Only equal codes need a look at the keys.
/// </remarks>
internal sealed class KeyMerge
{
    // From the highest bits: the shared length, the inverted next byte or KeyEnds, and the source.
    private const int SourceBits = 23;
    private const int SharedShift = 32;
    private const int SourceMask = (1 << SourceBits) - 1;
    private const int KeyEnds = 256;
    private const long Exhausted = -1;
    private const long Vacant = -2;

    private readonly MergeSource[] _sources;

    // Node 1 is the root for all sources but the first. That one is usually the largest, and plays only the final at node 0.
    private readonly long[] _losers;
    private long _winner;

    /// <param name="sources">At least two, each before its first key.</param>
    public KeyMerge(MergeSource[] sources)
    {
        Invariant.That(sources.Length is > 1 and <= SourceMask, $"{sources.Length} sources are merged");
        _sources = sources;
        _losers = new long[sources.Length - 1];
        Array.Fill(_losers, Vacant);
        for (int source = 0; source < sources.Length; source++)
            Advance(source);
    }

    public bool HasCurrent => _winner != Exhausted;

    /// <summary>The source that has the smallest key.</summary>
    public MergeSource Current => _sources[_winner & SourceMask];

    /// <summary>The length of the prefix that this key shares with the one before it.</summary>
    public int Shared => (int)(_winner >> SharedShift);

    public void MoveNext() => Advance((int)(_winner & SourceMask));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static long CodeOf(ReadOnlySpan<byte> key, int shared, long source)
    {
        long next = shared == key.Length ? KeyEnds : byte.MaxValue - key[shared];
        return (long)shared << SharedShift | next << SourceBits | source;
    }

    private void Advance(int index)
    {
        MergeSource source = _sources[index];
        long code = source.MoveNext() ? CodeOf(source.Key, source.Shared, index) : Exhausted;
        long[] losers = _losers;
        for (int node = index == 0 ? 1 : losers.Length + index - 1; node > 0;)
        {
            node >>= 1;
            if (losers[node] == Vacant)
            {
                losers[node] = code;
                return;
            }

            code = Play(code, ref losers[node]);
        }

        _winner = code;
    }

    /// <summary>Returns the winner, and leaves the loser in the node.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private long Play(long code, ref long node)
    {
        long other = node;
        if ((code ^ other) >> SourceBits == 0 && code != Exhausted)
            return PlayByKeys(Math.Min(code, other), Math.Max(code, other), out node);

        // Without a branch, which would be mispredicted every other time.
        long exchange = (code ^ other) & (code - other) >> 63;
        node = other ^ exchange;
        return code ^ exchange;
    }

    private long PlayByKeys(long earlier, long later, out long loser)
    {
        ReadOnlySpan<byte> first = _sources[earlier & SourceMask].Key;
        ReadOnlySpan<byte> second = _sources[later & SourceMask].Key;
        int shared = (int)(earlier >> SharedShift);
        shared += first[shared..].CommonPrefixLength(second[shared..]);
        long firstCode = CodeOf(first, shared, earlier & SourceMask);
        long secondCode = CodeOf(second, shared, later & SourceMask);
        bool firstWins = firstCode >> SourceBits >= secondCode >> SourceBits;
        loser = firstWins ? secondCode : firstCode;
        return firstWins ? earlier : later;
    }
}

/// <summary>Keys in order, which may repeat.</summary>
internal abstract class MergeSource
{
    private byte[] _key = [];
    private int _length;

    /// <summary>The current key, until the source moves.</summary>
    public ReadOnlySpan<byte> Key => _key.AsSpan(0, _length);

    /// <summary>The length of the longest prefix that it shares with the key before it.</summary>
    public int Shared { get; private set; }

    public abstract bool MoveNext();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    protected void SetKey(int shared, ReadOnlySpan<byte> suffix)
    {
        Shared = shared;
        _length = shared + suffix.Length;
        if (_length > _key.Length)
            LargeArrays.Grow(ref _key, LeafBuffer.WithSpare(_length));
        suffix.CopyTo(_key.AsSpan(shared));
    }
}
