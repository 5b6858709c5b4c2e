using System.Buffers;
using Tenet.Foundation.Binary;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>The keys that one slice of the index has given, in pooled arrays.</summary>
internal sealed class RangeFindings : IDisposable
{
    private PackedRevision[] _revisions = [];
    private Details[] _details = [];
    private byte[] _keys = [];
    private int _keysEnd;

    /// <summary>The number of keys found.</summary>
    public int Count { get; private set; }

    /// <summary>The number of keys visited.</summary>
    public int Visited { get; set; }

    /// <summary>The key at which the next slice starts, or before which it ends in descending order; null at the end of the range.</summary>
    public byte[]? Next { get; set; }

    /// <summary>The size of the collected keys.</summary>
    public int KeyBytes => _keysEnd;

    public Revision RevisionAt(int index) => _revisions[index].Unpack();

    public ReadOnlySpan<byte> KeyAt(int index) => _keys.AsSpan(_details[index].KeyOffset, _details[index].KeyLength);

    /// <summary>The fields that the index knows. The key is there only if keys were collected.</summary>
    public KeyValueFields FieldsAt(int index) =>
        new() { Key = KeyAt(index), CreateRevision = _details[index].CreateRevision, ModRevision = _revisions[index].Main, Version = _details[index].Version };

    /// <summary>The lease of a collected key; null if only its record has it.</summary>
    public long? LeaseAt(int index) => _details[index].Lease;

    public void Add(in KeyVersion version, ReadOnlySpan<byte> key, bool withDetails, bool withKey, long? lease = null)
    {
        if (Count == _revisions.Length)
            Grow(ref _revisions, Count + 1, Count);
        _revisions[Count] = new PackedRevision(version.Modified);
        if (withDetails || withKey)
        {
            if (Count >= _details.Length)
                Grow(ref _details, Count + 1, Count);
            int offset = _keysEnd;
            if (withKey)
            {
                if (_keys.Length - _keysEnd < key.Length)
                    Grow(ref _keys, checked(_keysEnd + key.Length), _keysEnd);
                key.CopyTo(_keys.AsSpan(_keysEnd));
                _keysEnd += key.Length;
            }

            _details[Count] = new Details(version.CreateRevision, version.Version, offset, withKey ? key.Length : 0, lease);
        }

        Count++;
    }

    public void Dispose()
    {
        Return(ref _revisions);
        Return(ref _details);
        Return(ref _keys);
    }

    private static void Grow<T>(ref T[] array, int needed, int used)
    {
        int length = Math.Max(needed, Math.Max(16, (int)Math.Min(used * 2L, Array.MaxLength)));
        T[] larger = LargeArrays.Create(length, static length => ArrayPool<T>.Shared.Rent(length));
        array.AsSpan(0, used).CopyTo(larger);
        Return(ref array);
        array = larger;
    }

    private static void Return<T>(ref T[] array)
    {
        if (array.Length > 0)
            ArrayPool<T>.Shared.Return(array);
        array = [];
    }

    private readonly record struct Details(long CreateRevision, long Version, int KeyOffset, int KeyLength, long? Lease);
}
