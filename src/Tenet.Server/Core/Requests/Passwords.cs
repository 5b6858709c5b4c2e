using System.Security.Cryptography;
using Google.Protobuf;
using Tenet.Protocol.Accounting;

namespace Tenet.Server.Requests;

/// <summary>
/// Decides where passwords are hashed. Ordinary logins may use every core, as in etcd. In a flood of wrong passwords, the logins of its senders
/// share one thread that mostly sleeps.
/// </summary>
/// <remarks>
/// That thread sleeps instead of lowering its priority or yielding. Those would starve it on a busy host, and with it every thread that waits
/// for one of its locks or inherits its priority.
/// </remarks>
internal sealed class Passwords
{
    /// <summary>Hashes that may wait for ordinary logins.</summary>
    public const int WaitingMax = 1024;

    /// <summary>Ordinary logins that may wait for the hash of an equal one: a whole fleet that starts with one user.</summary>
    public const int SharingMax = 8192;

    /// <summary>The same in a flood, for its senders and for others. It is small because all that wait for one hash are answered at once.</summary>
    public const int SharingInFloodMax = 256;

    /// <summary>Hashes that may wait for the senders of a flood.</summary>
    public const int FloodWaitingMax = 64;

    private readonly WrongPasswords _wrong;
    private readonly PasswordPool _ordinary;
    private readonly PasswordPool _flood;
    private readonly Verifier _verify;

    public Passwords(int cores, TimeProvider clock, TaskCreationOptions continuations, Verifier verify, Scheduler? scheduler = null)
    {
        _wrong = new WrongPasswords(clock);
        // A flood from ever new addresses has no known senders, so it arrives among the ordinary logins.
        _ordinary = new PasswordPool(() => _wrong.IsFlood ? Math.Max(1, cores / 4) : cores, WaitingMax, () => _wrong.IsFlood ? SharingInFloodMax : SharingMax, continuations, scheduler);
        _flood = new PasswordPool(static () => 1, FloodWaitingMax, static () => SharingInFloodMax, continuations, scheduler);
        _verify = verify;
    }

    /// <summary>Compares a password with a hash, and calls <paramref name="pause"/> after each fraction of a millisecond.</summary>
    public delegate bool Verifier(ReadOnlySpan<byte> password, ReadOnlySpan<byte> hash, Action? pause);

    /// <inheritdoc cref="PasswordPool.IsFullFor"/>
    public bool IsFullFor(string source, string user) => (_wrong.IsInFlood(source, user) ? _flood : _ordinary).IsFullFor(source, user);

    /// <summary>Checks a password. Equal attempts that wait at the same time share one hash.</summary>
    /// <param name="source">The caller's address.</param>
    /// <param name="user">The user's name; empty for all unknown names.</param>
    /// <param name="attempt">What is compared.</param>
    /// <param name="cancellation">Fires when the caller no longer waits.</param>
    /// <exception cref="Protocol.Errors.RefusalException">Too many wait.</exception>
    public async Task<bool> IsRightAsync(string source, string user, LoginAttempt attempt, CancellationToken cancellation)
    {
        bool wasHashed = false;
        bool Verify(Action? pause)
        {
            wasHashed = true;
            bool isRight = _verify(attempt.Password, attempt.Hash.Span, pause);
            // On the hashing thread, so that its next job knows of it.
            if (!isRight)
                _wrong.Add(source, user);
            return isRight;
        }

        bool? answer = null;
        // A flood fills the queue before its first password is known to be wrong, so each job asks again when its turn comes.
        while (answer is null && !_wrong.IsInFlood(source, user))
            answer = await _ordinary.RunAsync<bool?>(source, user, attempt, () => _wrong.IsInFlood(source, user) ? null : Verify(null), cancellation);
        answer ??= await _flood.RunAsync(source, user, attempt, () => Verify(static () => Thread.Sleep(1)), cancellation);

        // A wrong password counts against its sender also if it shared the hash of another login.
        if (answer == false && !wasHashed)
            _wrong.Add(source, user);
        return answer.Value;
    }

    /// <summary>Hashes a new password. It uses the empty address, so root gets its own turn beside the addresses that logins come from.</summary>
    public Task<string> HashAsync(string user, Func<string> hash, CancellationToken cancellation) => _ordinary.RunAsync("", user, new object(), hash, cancellation);
}

/// <summary>A password and the hash that it must fit.</summary>
/// <param name="Name">The name as it was sent. Unknown names have the same hash, and would be recognized if they shared a result.</param>
/// <param name="Hash">The stored hash.</param>
/// <param name="Password">The password.</param>
internal sealed record LoginAttempt(string Name, ByteString Hash, byte[] Password)
{
    public bool Equals(LoginAttempt? other) =>
        other is not null && Name == other.Name && Hash == other.Hash && CryptographicOperations.FixedTimeEquals(Password, other.Password);

    public override int GetHashCode()
    {
        HashCode code = default;
        code.Add(Name);
        code.AddBytes(Password);
        return code.ToHashCode();
    }
}
