using Tenet.Bolt;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends;

/// <summary>The stored keys of ascending records of the history.</summary>
internal sealed class RecordKeys(StoredRevision[] records) : AscendingKeys
{
    private readonly byte[] _key = new byte[Revision.TombstoneKeyLength];

    public override int Count => records.Length;

    public override ReadOnlySpan<byte> this[int index] => _key.AsSpan(0, records[index].Write(_key));
}
