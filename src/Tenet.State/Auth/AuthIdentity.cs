namespace Tenet.State.Auth;

/// <summary>An authenticated user and the auth revision at which it was authenticated. The default value is no user.</summary>
/// <param name="User">The user name; null or empty for no user.</param>
/// <param name="Revision">The auth revision; 0 for no user.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct AuthIdentity(string? User, ulong Revision)
{
    /// <summary>True if there is no authenticated user.</summary>
    public bool IsNobody => Revision == 0 && string.IsNullOrEmpty(User);

    /// <summary>
    /// True if the user was deleted or got another password after this login. Only the member that takes a call knows that. It is no part of an
    /// entry, so entries apply as in etcd.
    /// </summary>
    internal bool IsWithdrawn { get; init; }

    /// <summary>True for the user of a stream, a lock or a campaign. Its present rights count, whatever has changed since. This is no part of an entry either.</summary>
    internal bool IsLasting { get; init; }
}
