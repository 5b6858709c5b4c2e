using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Auth;
using static Tenet.Protocol.Tenetpb.Author.Types;

namespace Tenet.State.Apply;

/// <summary>Who asked for an entry. It gives no rights. The default value is an unknown author.</summary>
/// <param name="Kind">The kind of author.</param>
/// <param name="Name">Null unless the kind is <see cref="Kind.Named"/>.</param>
internal readonly record struct EntryAuthor(Kind Kind, string? Name = null)
{
    public static EntryAuthor LeaseExpiry => new(Kind.LeaseExpired);

    public bool IsKnown => Kind != Kind.Unknown;

    public static EntryAuthor Client(string? name) => string.IsNullOrEmpty(name) ? new(Kind.Anonymous) : new(Kind.Named, name);

    /// <summary>Gets the author of an entry (docs/spec/consensus.md, "Authors").</summary>
    /// <param name="request">The entry's request.</param>
    /// <param name="data">The entry's data.</param>
    /// <param name="admitsByCertificate">True if clients have certificates. An older member does not pass their names on.</param>
    public static EntryAuthor Of(InternalRaftRequest request, ReadOnlySpan<byte> data, bool admitsByCertificate)
    {
        if (AuthorNote.Read(data) is { } noted)
            return noted;
        string user = request.Header?.Username ?? "";

        // A leader revokes expired leases as root, or without a name.
        if (request.LeaseRevoke is not null && user is "" or AuthView.Root)
            return new(Kind.LeaseEnded);
        return user is "" && admitsByCertificate ? default : Client(user);
    }

    public Author ToMessage() => new() { Kind = Kind, Name = Name ?? "" };
}
