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

    /// <summary>The key at which the next step begins; null after the last.</summary>
    public byte[]? Next { get; set; } = prefix.IsEmpty ? [0] : prefix.ToByteArray();

    /// <summary>True if no later step will visit this key.</summary>
    public bool HasPassed(ReadOnlySpan<byte> key) => Next is null || key.SequenceCompareTo(Next) < 0;

    /// <summary>Visits the next few hundred keys.</summary>
    /// <returns>False after the last.</returns>
    /// <exception cref="ViewRevokedException">The view is revoked.</exception>
    public bool Step(Action<ReadOnlySpan<byte>, int> visit)
    {
        if (Next is null)
            return false;
        RangeQuery query = new() { Range = KeyRange.Of(Next, _end), Before = MvccStore.EndOf(view?.Revision ?? store.CurrentRevision), WithKeys = true };

        // The table comes first: the walk then waits for a leader's snapshot that is being installed, and notices if that revokes the view.
        RecordView records = ReadTable();
        using RangeFindings found = store.FindSlice(view, query);
        for (int i = 0; i < found.Count; i++)
            visit(found.KeyAt(i), records.SizeOf(found.RevisionAt(i)));
        Next = found.Next;
        return Next is not null;
    }

    /// <summary>There is none while the database is exchanged.</summary>
    private RecordView ReadTable()
    {
        using BackendRead read = store.OpenRead(view);
        return read.Records.Table is null ? throw new ViewRevokedException() : read.Records;
    }
}
