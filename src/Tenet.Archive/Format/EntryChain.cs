using System.Buffers.Binary;
using Tenet.Foundation.Hashes;
using Tenet.Raft;

namespace Tenet.Archive;

/// <summary>A hash that covers all entries from an origin up to some entry.</summary>
/// <param name="Origin">The first entry of the chain. Hashes can be compared only if their origins are equal.</param>
/// <param name="Hash">The SHA-256, in hexadecimal digits.</param>
internal sealed record ChainHash(ulong Origin, string Hash)
{
    /// <summary>The hash before the first entry of a new chain.</summary>
    public static ChainHash Before(ulong origin) => new(origin, new string('0', 2 * Sha256.Bytes));
}

/// <summary>Computes the chain over entries (docs/spec/archive.md, 5). It does not depend on the objects that they lie in, nor on their encoding.</summary>
internal sealed class EntryChain(ChainHash start) : IDisposable
{
    private readonly FileDigest _digest = new();
    private byte[] _hash = Convert.FromHexString(start.Hash);

    /// <summary>The hash after the last entry that was added.</summary>
    public ChainHash Current => start with { Hash = Convert.ToHexStringLower(_hash) };

    public void Add(in Entry entry)
    {
        Span<byte> head = stackalloc byte[Sha256.Bytes + 2 * sizeof(ulong) + 1];
        _hash.CopyTo(head);
        BinaryPrimitives.WriteUInt64LittleEndian(head[Sha256.Bytes..], entry.Index);
        BinaryPrimitives.WriteUInt64LittleEndian(head[(Sha256.Bytes + sizeof(ulong))..], entry.Term);
        head[^1] = (byte)entry.Type;
        _digest.Append(head);
        _digest.Append(entry.Data.Span);
        _hash = _digest.Finish();
    }

    public void Dispose() => _digest.Dispose();
}
