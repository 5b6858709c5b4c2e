using Google.Protobuf;
using Tenet.Client.Past.Changes;
using AuthorKind = Tenet.Protocol.Tenetpb.Author.Types.Kind;

namespace Tenet.Client;

/// <summary>One change of one key: what happened, when, and who did it.</summary>
public sealed class KeyChange
{
    private readonly ByteString _key;
    private readonly Stamp _stamp;

    internal KeyChange(ByteString key, ChangeKind kind, Stamp stamp)
    {
        (_key, _stamp) = (key, stamp);
        Kind = kind switch
        {
            ChangeKind.Create => KeyChangeKind.Created,
            ChangeKind.Delete => KeyChangeKind.Deleted,
            _ => KeyChangeKind.Changed,
        };
    }

    /// <summary>The key.</summary>
    public ReadOnlyMemory<byte> Key => _key.Memory;

    /// <summary>The key, decoded as UTF-8.</summary>
    public string KeyText => _key.ToStringUtf8();

    /// <summary>What happened to the key.</summary>
    public KeyChangeKind Kind { get; }

    /// <summary>The revision that has the change. The changes of one transaction share it.</summary>
    public long Revision => _stamp.Revision;

    /// <summary>When it was written; null if that is not known.</summary>
    public DateTimeOffset? Time => _stamp.Time;

    /// <summary>The user, or the name in the client's certificate. It is empty for a client without either and for an expiry, and null if it is not known.</summary>
    public string? Author => _stamp.AuthorKind is AuthorKind.Unknown or AuthorKind.LeaseEnded ? null : _stamp.AuthorName;

    /// <summary>True if the key was deleted because its lease had expired.</summary>
    public bool IsExpiry => _stamp.AuthorKind == AuthorKind.LeaseExpired;

    /// <summary>Returns the revision, the kind, the key and the author, for logs and debuggers.</summary>
    public override string ToString() => $"{Revision} {Kind} {PrintedBytes.Of(_key.Span)} by {(Author is { Length: > 0 } name ? name : $"({_stamp.AuthorKindText})")}";
}
