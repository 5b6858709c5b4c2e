using System.Collections.Concurrent;
using System.Globalization;
using Tenet.Foundation;
using Tenet.Foundation.Randomness;
using Tenet.State.Auth;
using Tenet.State.Mvcc;

namespace Tenet.Server.Auth;

/// <summary>
/// Tokens made of sixteen random letters and the index before the login's entry. Every member keeps them in memory, where they expire some time after
/// their last use on that member; a restart loses them. They are added and removed on the apply thread, and looked up on any thread without a lock.
/// </summary>
internal sealed class SimpleTokens(TimeProvider clock, TimeSpan life, Func<int, byte[]>? secrets = null) : TokenIssuer, ISimpleTokens
{
    private const string Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    private const int PrefixLength = 16;

    /// <summary>The number of expired tokens that are removed at each login. More than one, so that their number shrinks.</summary>
    private const int DroppedPerLogin = 16;

    /// <summary>The heap that a token takes, with its places in both tables. The user's name is shared.</summary>
    private const int TokenBytes = 256;

    private readonly ConcurrentDictionary<string, Login> _logins = new(StringComparer.Ordinal);
    private readonly PriorityQueue<string, long> _expiries = new();
    private readonly long _life = clock.TimestampsOf(life);

    public override ISimpleTokens Simple => this;

    /// <summary>Beyond this, a login ends the token that has been unused for longest. Its client logs in again, as after an expiry.</summary>
    public long BytesMax { get; init; } = long.MaxValue;

    public int Count => _logins.Count;

    public override string NewPrefix() => SecureRandom.Text(Letters, PrefixLength, secrets ?? SecureRandom.Bytes);

    /// <summary>The index of the login's entry. The token holds the index before it.</summary>
    public override ulong IndexOf(string token) => TryReadIndex(token, out ulong index) && index < ulong.MaxValue ? index + 1 : 0;

    public override Outcome<string> Issue(string logged, string user, AuthView users) => logged;

    public override ValueTask<AuthIdentity> IdentifyAsync(string token, AuthView users)
    {
        if (!_logins.TryGetValue(token, out Login? login) || !login.Use(clock.GetTimestamp(), _life))
            return default;
        return new(new AuthIdentity(login.User, users.Revision));
    }

    void ISimpleTokens.Assign(string token, string user)
    {
        long now = clock.GetTimestamp();
        DropExpired(now);
        DropOldest();
        _logins[token] = new Login(user, now + _life);
        _expiries.Enqueue(token, now + _life);
    }

    void ISimpleTokens.Invalidate(string user)
    {
        foreach ((string token, Login login) in _logins)
        {
            if (login.User == user)
                _logins.TryRemove(token, out _);
        }
    }

    void ISimpleTokens.Clear()
    {
        _logins.Clear();
        _expiries.Clear();
    }

    private static bool TryReadIndex(string token, out ulong index)
    {
        index = 0;
        int dot = token.IndexOf('.', StringComparison.Ordinal);
        return dot >= 0 && ulong.TryParse(token.AsSpan(dot + 1), NumberStyles.None, CultureInfo.InvariantCulture, out index);
    }

    private void DropExpired(long now)
    {
        for (int i = 0; i < DroppedPerLogin && _expiries.TryPeek(out string? token, out long expiry) && expiry <= now; i++)
        {
            _expiries.Dequeue();
            if (!_logins.TryGetValue(token, out Login? login))
                continue;
            if (login.ExpiresAt <= now)
                _logins.TryRemove(token, out _);
            else
                _expiries.Enqueue(token, login.ExpiresAt);
        }
    }

    private void DropOldest()
    {
        while (_expiries.Count >= BytesMax / TokenBytes && _expiries.TryDequeue(out string? token, out long expiry))
        {
            if (_logins.TryGetValue(token, out Login? login) && login.ExpiresAt > expiry)
                _expiries.Enqueue(token, login.ExpiresAt);
            else
                _logins.TryRemove(token, out _);
        }
    }

    private sealed class Login(string user, long expiresAt)
    {
        private long _expiresAt = expiresAt;

        public string User => user;

        public long ExpiresAt => Volatile.Read(ref _expiresAt);

        /// <returns>False if it was left unused for too long.</returns>
        public bool Use(long now, long life)
        {
            if (ExpiresAt <= now)
                return false;
            Volatile.Write(ref _expiresAt, now + life);
            return true;
        }
    }
}
