using System.Text;
using Tenet.Foundation.Binary;
using static Tenet.Protocol.Tenetpb.Author.Types;

namespace Tenet.State.Apply;

/// <summary>
/// A field after an entry's request that names the author where the header does not. etcd and older members skip it as an unknown field. A name in
/// the header would give that user's rights to an entry that is applied just after authentication is enabled.
/// </summary>
internal static class AuthorNote
{
    public const uint Tag = (29_806 << 3) | LengthDelimited;

    /// <summary>A longer name is recorded as unknown.</summary>
    public const int NameLengthMax = 1_024;

    private const int LengthDelimited = 2;

    /// <summary>The bytes of the field; 0 for an author that gets none.</summary>
    public static int SizeOf(EntryAuthor author)
    {
        if (!author.IsKnown || author.Name?.Length > NameLengthMax)
            return 0;
        int length = LengthOf(author);
        return Varint.SizeOf(Tag) + Varint.SizeOf((ulong)length) + length;
    }

    /// <summary>Writes the field into exactly <see cref="SizeOf"/> bytes.</summary>
    public static void Write(Span<byte> field, EntryAuthor author)
    {
        if (field.IsEmpty)
            return;
        int at = Varint.Write(field, Tag);
        at += Varint.Write(field[at..], (ulong)LengthOf(author));
        field[at] = (byte)author.Kind;
        Encoding.UTF8.GetBytes(author.Name, field[(at + 1)..]);
    }

    /// <returns>Null if the entry has no note.</returns>
    public static EntryAuthor? Read(ReadOnlySpan<byte> entry)
    {
        // An entry with a note has no other kind of field.
        for (ProtobufReader fields = new(entry); fields.Next() && fields.HoldsBytes;)
        {
            if (fields.Tag == Tag)
                return Decode(fields.Bytes);
        }

        return null;
    }

    private static int LengthOf(EntryAuthor author) => 1 + Encoding.UTF8.GetByteCount(author.Name.AsSpan());

    private static EntryAuthor Decode(ReadOnlySpan<byte> note) => note switch
    {
        [(byte)Kind.Anonymous or (byte)Kind.LeaseExpired] => new((Kind)note[0]),
        [(byte)Kind.Named, _, ..] => new(Kind.Named, Encoding.UTF8.GetString(note[1..])),
        _ => default,
    };
}
