namespace Tenet.State.Auth;

/// <summary>
/// The tokens that each member keeps in memory, because a login is an entry of the log (docs/spec/api.md, 2.7). It is called on the apply
/// thread. The lifetime of tokens is not part of the state and never changes its results.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ISimpleTokens
{
    /// <summary>A user has logged in.</summary>
    void Assign(string token, string user);

    /// <summary>A user was deleted or has a new password.</summary>
    void Invalidate(string user);

    /// <summary>Authentication was disabled.</summary>
    void Clear();
}
