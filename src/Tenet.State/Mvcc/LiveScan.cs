using Google.Protobuf;
using Tenet.Protocol.Wire;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>Visits the keys with a prefix at a view's revision, in order, with the sizes of their records. It does not read the database file.</summary>
/// <remarks>Without a view it belongs to the apply thread, and each step sees the current revision.</remarks>
internal sealed class LiveScan(MvccStore store, PinnedView? view, ByteString prefix)
{
    private readonly byte[] _end = PrefixRange.EndOf(prefix).ToByteArray();
    private byte[]? _next = prefix.IsEmpty ? [0] : prefix.ToByteArray();

    /// <summary>True if no later step will visit this key.</summary>
    public bool HasPassed(ReadOnlySpan<byte> key) => _next is null || key.SequenceCompareTo(_next) < 0;

    /// <summary>Visits the next few hundred keys.</summary>
    /// <returns>False after the last.</returns>
    /// <exception cref="ViewRevokedException">The view is revoked.</exception>
    public bool Step(Action<ReadOnlySpan<byte>, int> visit)
    {
        if (_next is null)
            return false;
        RangeQuery query = new() { Range = KeyRange.Of(_next, _end), Before = MvccStore.EndOf(view?.Revision ?? store.CurrentRevision), WithKeys = true };
        using RangeFindings found = store.FindSlice(view, query);
        using BackendRead read = store.OpenRead(view);
        for (int i = 0; i < found.Count; i++)
            visit(found.KeyAt(i), read.Records.SizeOf(found.RevisionAt(i)));
        _next = found.Next;
        return _next is not null;
    }
}
