using System.Buffers.Binary;
using System.Collections.Immutable;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends;

/// <summary>Iterates over a batch's records of one bucket in key order. A new cursor is at the first record.</summary>
internal interface IOverlayCursor
{
    bool IsValid { get; }

    ReadOnlySpan<byte> Key { get; }

    ReadOnlySpan<byte> Value { get; }

    bool IsDeletion { get; }

    void MoveNext();
}

/// <summary>Iterates over the records of bucket <c>key</c> in a batch.</summary>
internal sealed class LogCursor : IOverlayCursor
{
    private readonly BatchView _view;
    private readonly byte[] _key = new byte[Revision.TombstoneKeyLength];
    private int _keyLength;
    private int _index;

    public LogCursor(BatchView view, ReadOnlySpan<byte> start)
    {
        _view = view;
        Span<byte> padded = stackalloc byte[Revision.KeyLength];
        start[..Math.Min(start.Length, padded.Length)].CopyTo(padded);
        long main = BinaryPrimitives.ReadInt64BigEndian(padded);
        _index = main < 0 ? view.LogCount : view.LogLowerBound(new Revision(main, 0));
        Load();
        while (IsValid && Key.SequenceCompareTo(start) < 0)
            MoveNext();
    }

    public bool IsValid => _index < _view.LogCount;

    public ReadOnlySpan<byte> Key => _key.AsSpan(0, _keyLength);

    public ReadOnlySpan<byte> Value => _view.LogAt(_index).Value.Span;

    public bool IsDeletion => false;

    public void MoveNext()
    {
        _index++;
        Load();
    }

    private void Load()
    {
        if (IsValid)
            _keyLength = _view.LogAt(_index).Key.Write(_key);
    }
}

/// <summary>Iterates over the changes of a bucket other than <c>key</c>.</summary>
internal sealed class ChangesCursor : IOverlayCursor
{
    private ImmutableSortedDictionary<byte[], byte[]?>.Enumerator _changes;

    public ChangesCursor(ImmutableSortedDictionary<byte[], byte[]?> changes, ReadOnlySpan<byte> start)
    {
        _changes = changes.GetEnumerator();
        do
            MoveNext();
        while (IsValid && Key.SequenceCompareTo(start) < 0);
    }

    public bool IsValid { get; private set; }

    public ReadOnlySpan<byte> Key => _changes.Current.Key;

    public ReadOnlySpan<byte> Value => _changes.Current.Value;

    public bool IsDeletion => _changes.Current.Value == null;

    public void MoveNext() => IsValid = _changes.MoveNext();
}
