using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Tenet.Foundation.Binary;
using Tenet.Foundation.Checksums;

namespace Tenet.State.Apply;

/// <summary>
/// A field after an entry's request with the ID that a client has given its write (docs/spec/writes.md). It has no part in applying the entry. etcd and
/// older members skip it as an unknown field.
/// </summary>
/// <param name="Key">The same in all attempts of the write.</param>
/// <param name="Fingerprint">A checksum of the request, which shows an ID that is used for two different ones.</param>
internal readonly record struct WriteNote(WriteKey Key, uint Fingerprint)
{
    public const uint Tag = (29_809 << 3) | LengthDelimited;

    /// <summary>With the tag and the length.</summary>
    public const int Size = 4 + Length;

    private const int Length = 28;
    private const int LengthDelimited = 2;

    /// <returns>Null if the entry has no note.</returns>
    public static WriteNote? Read(ReadOnlySpan<byte> entry)
    {
        for (ProtobufReader fields = new(entry); fields.Next() && fields.HoldsBytes;)
        {
            if (fields.Tag == Tag && fields.Bytes is { Length: Length } note)
                return new(new WriteKey(BinaryPrimitives.ReadUInt128BigEndian(note), BinaryPrimitives.ReadUInt64BigEndian(note[16..])), BinaryPrimitives.ReadUInt32BigEndian(note[24..]));
        }

        return null;
    }

    /// <summary>Writes the field into exactly <see cref="Size"/> bytes.</summary>
    public void Write(Span<byte> field)
    {
        field[Varint.Write(field, Tag)] = Length;
        Span<byte> note = field[^Length..];
        BinaryPrimitives.WriteUInt128BigEndian(note, Key.Id);
        BinaryPrimitives.WriteUInt64BigEndian(note[16..], Key.User);
        BinaryPrimitives.WriteUInt32BigEndian(note[24..], Fingerprint);
    }
}

/// <summary>A write's ID, with a hash of the name of its user. Only root chooses names, so no user can arrange to share another's IDs.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 8)]
internal readonly record struct WriteKey(UInt128 Id, ulong User)
{
    /// <param name="id">The write's ID.</param>
    /// <param name="user">Null while authentication is off.</param>
    public static WriteKey Of(UInt128 id, string? user) => new(id, Fnv1a64.Compute(MemoryMarshal.AsBytes(user.AsSpan())));
}
