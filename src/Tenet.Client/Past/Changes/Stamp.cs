using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Past.Changes;

/// <summary>When a revision was written, and by whom.</summary>
/// <param name="Revision">The revision; 0 if even that is not known.</param>
/// <param name="Time">Null if it is not known.</param>
/// <param name="AuthorKind">What is known of the author.</param>
/// <param name="AuthorName">The user, or the name in the client's certificate; empty for the other kinds.</param>
internal sealed record Stamp(long Revision, DateTimeOffset? Time = null, Author.Types.Kind AuthorKind = Author.Types.Kind.Unknown, string AuthorName = "")
{
    /// <summary>True if the keys went with their lease, and no client is known to have revoked it.</summary>
    public bool IsEndOfLease => AuthorKind is Author.Types.Kind.LeaseExpired or Author.Types.Kind.LeaseEnded;

    /// <summary>The kind of author in words.</summary>
    public string AuthorKindText => AuthorKind switch
    {
        Author.Types.Kind.Named => "named",
        Author.Types.Kind.Anonymous => "anonymous",
        Author.Types.Kind.LeaseExpired => "lease expired",
        Author.Types.Kind.LeaseEnded => "lease expired or revoked",
        _ => "unknown",
    };

    public static Stamp Of(RevisionChanges changes) => new(changes.Revision, TimeOf(changes.UnixNanos), changes.Author?.Kind ?? default, changes.Author?.Name ?? "");

    /// <summary>Reads a time of a member's message, where 0 means that it is not known.</summary>
    public static DateTimeOffset? TimeOf(long unixNanos) => unixNanos > 0 ? DateTimeOffset.UnixEpoch.AddTicks(unixNanos / TimeSpan.NanosecondsPerTick) : null;
}
