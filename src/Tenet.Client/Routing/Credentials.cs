using System.Threading.Channels;
using Tenet.Client.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Routing;

/// <summary>The authentication token of the client's user. It is requested once and kept until a member refuses it.</summary>
internal sealed class Credentials(string? user, string? password, string? fixedToken, bool limitsFirstLogin)
{
    // No token is sent while the cluster has authentication disabled.
    private const string None = "";

    /// <summary>Has an item while a call logs in. Unlike a semaphore it needs no disposal, which would strand the calls that wait.</summary>
    private readonly Channel<bool> _asking = System.Threading.Channels.Channel.CreateBounded<bool>(1);
    private volatile string? _token = !string.IsNullOrEmpty(fixedToken) ? fixedToken : string.IsNullOrEmpty(user) ? None : null;
    private volatile bool _hasLoggedIn;

    /// <summary>True if a refused token can be replaced.</summary>
    public bool CanRefresh { get; } = string.IsNullOrEmpty(fixedToken) && !string.IsNullOrEmpty(user);

    /// <summary>True if a call without a deadline repeats a login that no member has answered.</summary>
    public bool WaitsThroughOutages => _hasLoggedIn || !limitsFirstLogin;

    public AuthenticateRequest Login => new() { Name = user, Password = password };

    /// <summary>Gets the token; <see langword="false"/> if it must be requested from a member first.</summary>
    public bool TryGet(out string? token)
    {
        token = _token;
        bool known = token is not null;
        if (token == None)
            token = null;
        return known;
    }

    /// <summary>Requests a token, unless another call has done so in the meantime. <paramref name="waiting"/> ends only the wait for the logins of others.</summary>
    public async Task<string?> AskAsync(Func<AuthenticateRequest, CancellationToken, Task<AuthenticateResponse>> authenticate, CancellationToken waiting, CancellationToken cancellation)
    {
        await _asking.Writer.WriteAsync(true, waiting).ConfigureAwait(false);
        try
        {
            if (TryGet(out string? known))
                return known;
            try
            {
                _token = (await authenticate(Login, cancellation).ConfigureAwait(false)).Token;
            }
            catch (CallException refusal) when (refusal.Message == EtcdErrors.AuthNotEnabled.Message)
            {
                _token = None;
            }

            _hasLoggedIn = true;
            return TryGet(out known) ? known : null;
        }
        finally
        {
            _asking.Reader.TryRead(out _);
        }
    }

    /// <summary>Takes the token of a login that could not wait for <see cref="AskAsync"/>; null if authentication is disabled.</summary>
    public void Accept(string? token) => Interlocked.CompareExchange(ref _token, token ?? None, null);

    /// <summary>True if a call that was refused with this text had no effect, and may pass when it is sent again.</summary>
    public bool IsRefusal(string text)
    {
        // Users or roles changed during the call. That also meets a user who is named by a certificate. Only a fixed token may stay old.
        if (text == EtcdErrors.AuthOldRevision.Message)
            return string.IsNullOrEmpty(fixedToken);
        return CanRefresh && (text == EtcdErrors.InvalidAuthToken.Message || text == EtcdErrors.UserNameIsEmpty.Message);
    }

    /// <summary>Discards a refused token, unless it has been replaced already.</summary>
    public void Forget(string? refused)
    {
        if (CanRefresh)
            Interlocked.CompareExchange(ref _token, null, refused ?? None);
    }
}
