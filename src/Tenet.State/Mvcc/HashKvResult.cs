namespace Tenet.State.Mvcc;

/// <summary>A hash of the history (docs/spec/storage.md, 6.6). Two hashes are comparable only if both revisions are equal.</summary>
/// <param name="Hash">The CRC-32C of the records.</param>
/// <param name="CompactRevision">The compact revision at the time of the hash; −1 if the store was never compacted.</param>
/// <param name="Revision">The last revision that is included.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HashKvResult(uint Hash, long CompactRevision, long Revision)
{
    /// <summary>
    /// A second hash that a member with the same history may answer; null if there is none. If no key is live at the revision, a compaction at it and a
    /// request before that compaction hash different records, as in etcd.
    /// </summary>
    internal uint? Equivalent { get; init; }

    /// <summary>True if the hash and both revisions are equal.</summary>
    public bool Equals(HashKvResult? other) => other is not null && (Hash, CompactRevision, Revision) == (other.Hash, other.CompactRevision, other.Revision);

    /// <inheritdoc/>
    public override int GetHashCode() => unchecked((int)Hash);

    /// <summary>Creates a result in the form that is sent to others, who compare hashes only if the compact revisions are equal.</summary>
    /// <param name="hash">The hash.</param>
    /// <param name="compacted">The compact revision; 0 if the store was never compacted.</param>
    /// <param name="revision">The last revision that is included.</param>
    internal static HashKvResult Of(uint hash, long compacted, long revision) => new(hash, compacted == 0 ? -1 : compacted, revision);
}
