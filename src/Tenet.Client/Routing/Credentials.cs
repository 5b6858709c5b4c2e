using System.Threading.Channels;
using Tenet.Client.Calls;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Routing;

/// <summary>
/// What the cluster has said about the client's user. A token is kept until a member refuses it. A refusal of the password is kept too: members
/// check passwords slowly, so calls with a login each would time out as in an outage.
/// </summary>
internal sealed class Credentials(string? user, string? password, string? fixedToken, bool limitsFirstLogin, TimeProvider time)
{
    // No token is sent while the cluster has authentication disabled.
    private const string None = "";

    /// <summary>Has an item while a call logs in. Unlike a semaphore it needs no disposal, which would strand the calls that wait.</summary>
    private readonly Channel<bool> _asking = System.Threading.Channels.Channel.CreateBounded<bool>(1);
    private readonly Lock _lock = new();
    private volatile string? _token = !string.IsNullOrEmpty(fixedToken) ? fixedToken : string.IsNullOrEmpty(user) ? None : null;
    private volatile bool _hasLoggedIn;
    private volatile RefusedLogin? _refused;
    private long _logins;

    /// <summary>True if a refused token can be replaced.</summary>
    public bool CanRefresh { get; } = string.IsNullOrEmpty(fixedToken) && !string.IsNullOrEmpty(user);

    /// <summary>True if there is a password or a token.</summary>
    public bool HasLogin { get; } = !string.IsNullOrEmpty(fixedToken) || !string.IsNullOrEmpty(user);

    /// <summary>True if a call without a deadline repeats a login that no member has answered.</summary>
    public bool WaitsThroughOutages => _hasLoggedIn || !limitsFirstLogin;

    public AuthenticateRequest Login => new() { Name = user, Password = password };

    /// <summary>The last login that was refused; null if one has succeeded since.</summary>
    public RefusedLogin? Refused => _refused;

    /// <summary>Gets the token; <see langword="false"/> if it must be requested from a member first.</summary>
    public bool TryGet(out string? token)
    {
        token = _token;
        bool known = token is not null;
        if (token == None)
            token = null;
        return known;
    }

    /// <summary>Requests a token, unless another call has done so in the meantime, or the password is known to be refused.</summary>
    /// <param name="authenticate">Makes a login.</param>
    /// <param name="hasDeadline">False for watches and waiters. A refusal ends them for good, so it must not be older than they are.</param>
    /// <param name="waiting">Ends only the wait for the logins of others, and for the pause.</param>
    /// <param name="cancellation">Ends this call's own login.</param>
    public async Task<string?> AskAsync(
        Func<AuthenticateRequest, CancellationToken, Task<AuthenticateResponse>> authenticate, bool hasDeadline, CancellationToken waiting, CancellationToken cancellation)
    {
        if (hasDeadline && _refused is { Stands: true } standing)
        {
            _ = standing.RetryOnceAsync(() => AskAsync(authenticate, hasDeadline: false, CancellationToken.None, CancellationToken.None));
            throw standing.ToException();
        }

        long loginsBefore = Interlocked.Read(ref _logins);
        await _asking.Writer.WriteAsync(true, waiting).ConfigureAwait(false);
        try
        {
            if (_refused is { IsConfirmed: true } refused)
            {
                if (refused.Number > loginsBefore || (hasDeadline && refused.Stands))
                    throw refused.ToException();
                await Task.Delay(refused.PauseLeft, time, waiting).ConfigureAwait(false);
            }

            if (TryGet(out string? known))
                return known;
            await LogInAsync(authenticate, cancellation).ConfigureAwait(false);
            return TryGet(out known) ? known : null;
        }
        finally
        {
            _asking.Reader.TryRead(out _);
        }
    }

    /// <summary>Gets the number of a login that is about to be sent.</summary>
    public long BeginLogin() => Interlocked.Increment(ref _logins);

    /// <summary>Takes the token of a login; null if authentication is disabled.</summary>
    public void Accept(string? token)
    {
        lock (_lock)
            (_refused, _hasLoggedIn, _token) = (null, true, token ?? None);
    }

    /// <summary>Records that the login with this number was refused.</summary>
    public void Refuse(long login, CallException refusal)
    {
        lock (_lock)
        {
            // Renewals log in beside the calls, so another login may have succeeded meanwhile.
            if (_token is null)
                _refused = new RefusedLogin(login, refusal, _refused, time);
        }
    }

    /// <summary>True if a call that was refused like this had no effect, and may pass when it is sent again.</summary>
    public bool IsRefusal(CallException failure) => failure.Reason switch
    {
        // Users or roles changed during the call. That also meets a user who is named by a certificate. Only a fixed token may stay old.
        Reason.OldAuthRevision => string.IsNullOrEmpty(fixedToken),
        Reason.InvalidToken or Reason.NoUser => CanRefresh,
        _ => false,
    };

    /// <summary>Discards a refused token, unless it has been replaced already.</summary>
    public void Forget(string? refused)
    {
        if (CanRefresh)
            Interlocked.CompareExchange(ref _token, null, refused ?? None);
    }

    private async Task LogInAsync(Func<AuthenticateRequest, CancellationToken, Task<AuthenticateResponse>> authenticate, CancellationToken cancellation)
    {
        long login = BeginLogin();
        try
        {
            Accept((await authenticate(Login, cancellation).ConfigureAwait(false)).Token);
        }
        catch (CallException refusal) when (refusal.Reason == Reason.AuthNotEnabled)
        {
            Accept(null);
        }
        catch (AccessDeniedException refusal)
        {
            Refuse(login, refusal);
            throw;
        }
    }
}

/// <summary>A refusal of the password, and how long it answers other calls than the one that logged in.</summary>
internal sealed class RefusedLogin(long number, CallException refusal, RefusedLogin? previous, TimeProvider time)
{
    /// <summary>One refusal says little: the user may be created next, or the endpoint may belong to another cluster. Logins go to the endpoints in turn.</summary>
    private const int RefusalsToConfirm = 3;

    /// <summary>A member takes more wrong passwords than one a second for a flood.</summary>
    private const long PauseMilliseconds = 1000;

    private readonly long _inRow = (previous?._inRow ?? 0) + 1;
    private readonly long _refusedAt = time.Milliseconds();
    private int _hasRetry;
    private volatile bool _isRetrying;

    /// <summary>From <see cref="Credentials.BeginLogin"/>.</summary>
    public long Number => number;

    public bool IsConfirmed => _inRow >= RefusalsToConfirm;

    /// <summary>The time until the next login may be sent.</summary>
    public TimeSpan PauseLeft => IsConfirmed ? TimeSpan.FromMilliseconds(Math.Max(0, _refusedAt + PauseMilliseconds - time.Milliseconds())) : TimeSpan.Zero;

    /// <summary>True during the pause and the retry. Without calls in the pause there is no retry, so a later call gets no old answer.</summary>
    public bool Stands => _isRetrying || PauseLeft > TimeSpan.Zero;

    public AccessDeniedException ToException() => new(refusal.Code, refusal.Message, refusal.InnerException);

    /// <summary>Runs the next login, unless another call has started it. Never throws.</summary>
    public async Task RetryOnceAsync(Func<Task> login)
    {
        if (Interlocked.Exchange(ref _hasRetry, 1) != 0)
            return;
        _isRetrying = true;
        await login().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _isRetrying = false;
    }
}
