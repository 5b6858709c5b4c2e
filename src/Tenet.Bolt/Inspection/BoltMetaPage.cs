using Tenet.Foundation;

namespace Tenet.Bolt.Inspection;

/// <summary>The content of a meta page (docs/spec/storage.md, 4.2), valid or not.</summary>
/// <param name="Page">0 or 1.</param>
/// <param name="Magic">The magic number; <c>ED0CDAED</c> if valid.</param>
/// <param name="Version">The version of the format.</param>
/// <param name="PageSize">Bytes of a page.</param>
/// <param name="Flags">Unused.</param>
/// <param name="Root">The root page of the root bucket.</param>
/// <param name="Sequence">The sequence of the root bucket.</param>
/// <param name="Freelist">The page of the list of free pages; all ones if it is not stored.</param>
/// <param name="HighWater">The first page that was never used.</param>
/// <param name="TxId">The transaction that committed this state.</param>
/// <param name="Checksum">The checksum of everything before it.</param>
/// <param name="Defect">The reason why the page cannot be used; null if it is valid.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BoltMetaPage(
    ulong Page,
    uint Magic,
    uint Version,
    uint PageSize,
    uint Flags,
    ulong Root,
    ulong Sequence,
    ulong Freelist,
    ulong HighWater,
    ulong TxId,
    ulong Checksum,
    CorruptionException? Defect);
