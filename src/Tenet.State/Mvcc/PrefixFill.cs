using Google.Protobuf;

namespace Tenet.State.Mvcc;

/// <summary>The live keys with a prefix, and the bytes of their records. The apply thread writes; any thread reads.</summary>
/// <remarks>The first count runs in steps between entries. A change counts if the scan has passed its key; otherwise the scan will see its result.</remarks>
internal sealed class PrefixFill(MvccStore store, ByteString prefix)
{
    private volatile LiveScan? _scan = new(store, view: null, prefix);
    private long _keys;
    private long _bytes;

    /// <summary>Until then, the numbers are too low.</summary>
    public bool IsCounted => _scan is null;

    public long Keys => Volatile.Read(ref _keys);

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Does the next step of the first count.</summary>
    public void CountSome()
    {
        if (_scan?.Step((_, bytes) => Add(1, bytes)) == false)
            _scan = null;
    }

    public void OnChanged(ReadOnlySpan<byte> key, int keys, long bytes)
    {
        if (_scan?.HasPassed(key) != false)
            Add(keys, bytes);
    }

    private void Add(int keys, long bytes)
    {
        Volatile.Write(ref _keys, _keys + keys);
        Volatile.Write(ref _bytes, _bytes + bytes);
    }
}
