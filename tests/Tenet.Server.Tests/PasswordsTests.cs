using System.Collections.Concurrent;
using System.Text;
using Google.Protobuf;
using Tenet.Protocol.Errors;
using Tenet.Server.Requests;

namespace Tenet.Server.Tests;

/// <summary>The guards against floods of logins act in a flood, on its senders, and at no other time. Here the hash of a password is the password.</summary>
public sealed class PasswordsTests : IDisposable
{
    private const int Cores = 4;
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(60);

    private readonly VirtualClock _clock = new();
    private readonly ConcurrentQueue<(string Password, bool Slowed)> _hashed = new();
    private readonly ManualResetEventSlim _ordinaryRuns = new(true);
    private readonly ManualResetEventSlim _slowRuns = new(true);
    private readonly Passwords _passwords;

    public PasswordsTests() => _passwords = new Passwords(Cores, _clock, TaskCreationOptions.RunContinuationsAsynchronously, Verify);

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 200)]
    [InlineData(200, 1)]
    [InlineData(200, 200)]
    public async Task Two_hundred_right_logins_at_once_pass_at_full_speed_with_one_hash_for_each_user(int addresses, int users)
    {
        _ordinaryRuns.Reset();
        Task<bool[]> logins = Task.WhenAll(Enumerable.Range(0, 200).Select(i => LogInAsync($"host{i % addresses}", $"user{i % users}", "right")));
        await Eventually.TrueAsync("every core hashes", () => _hashed.Count == Math.Min(users, Cores));
        _ordinaryRuns.Set();
        Assert.All(await logins, Assert.True);
        Assert.Equal(Enumerable.Repeat(("right", false), users), _hashed);
    }

    [Fact]
    public async Task Logins_share_a_hash_only_if_name_password_and_stored_hash_are_equal()
    {
        _ordinaryRuns.Reset();
        Task<bool[]> logins = Task.WhenAll(
            LogInAsync("host", "u", "right"), LogInAsync("host", "u", "wrong"), LogInAsync("host", "u", "right", stored: "changed"), LogInAsync("host", "v", "right"));
        _ordinaryRuns.Set();
        bool[] answers = await logins;
        Assert.Equal([true, false, false, true], answers);
        Assert.Equal(4, _hashed.Count);
    }

    [Fact]
    public async Task Wrong_passwords_now_and_then_slow_nobody()
    {
        for (int i = 0; i < 5 * WrongPasswords.FloodCount; i++)
        {
            Assert.False(await LogInAsync("host", "u", "wrong"));
            _clock.Advance(WrongPasswords.FloodTime / (WrongPasswords.FloodCount - 1));
        }

        Assert.DoesNotContain(_hashed, static hashed => hashed.Slowed);
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_flood_is_slowed_and_refused_while_others_log_in_and_its_sender_is_served_again_after_it()
    {
        _ordinaryRuns.Reset();
        _slowRuns.Reset();
        Task<bool>[] flood = [.. Enumerable.Range(0, 500).Select(i => LogInAsync("proxy", "root", $"guess{i}"))];
        _ordinaryRuns.Set();
        await Eventually.TrueAsync("only the slow thread has work", () => flood.Count(static guess => !guess.IsCompleted) <= Passwords.FloodWaitingMax + 1);
        Assert.InRange(_hashed.Count(static hashed => !hashed.Slowed), WrongPasswords.FloodCount, WrongPasswords.FloodCount + Cores);
        Assert.All(flood.Where(static guess => guess.IsFaulted), static guess => Assert.Equal(EtcdErrors.TooManyRequests, ((RefusalException)guess.Exception!.InnerException!).Error));

        // The slow thread stands still, so these do not use it.
        Assert.True(await LogInAsync("proxy", "app", "right"));
        Assert.True(await LogInAsync("elsewhere", "root", "right"));
        _clock.Advance(WrongPasswords.FloodTime);
        Assert.True(await LogInAsync("proxy", "root", "right"));
    }

    [Fact]
    public async Task A_flood_that_repeats_one_password_fills_its_queue_too()
    {
        for (int i = 0; i < WrongPasswords.FloodCount; i++)
            Assert.False(await LogInAsync("proxy", "root", "stale"));
        _slowRuns.Reset();
        Task<bool> running = LogInAsync("proxy", "root", "stale");
        await Eventually.TrueAsync("the slow thread hashes", () => _hashed.Last().Slowed);

        Task<bool>[] waiting = [.. Enumerable.Range(0, Passwords.SharingInFloodMax + Passwords.FloodWaitingMax).Select(_ => LogInAsync("proxy", "root", "stale"))];
        Assert.True(_passwords.IsFullFor("proxy", "root"));
        await Assert.ThrowsAsync<RefusalException>(() => LogInAsync("proxy", "root", "stale"));

        _slowRuns.Set();
        Assert.All(await Task.WhenAll([running, .. waiting]), Assert.False);
        Assert.False(_passwords.IsFullFor("proxy", "root"));
        Assert.Single(_hashed, static hashed => hashed.Slowed);
    }

    [Fact]
    public async Task A_fleet_that_sent_an_old_password_logs_in_with_the_new_one_for_one_hash()
    {
        for (int i = 0; i < WrongPasswords.FloodCount; i++)
            Assert.False(await LogInAsync("proxy", "app", "old"));
        _slowRuns.Reset();
        Task<bool[]> fleet = Task.WhenAll(Enumerable.Range(0, 300).Select(_ => LogInAsync("proxy", "app", "right")));
        _slowRuns.Set();
        Assert.All(await fleet, Assert.True);
        Assert.Single(_hashed, static hashed => hashed.Slowed);
    }

    [Fact]
    public async Task Wrong_passwords_that_share_a_hash_count_against_each_of_their_addresses()
    {
        _ordinaryRuns.Reset();
        Task<bool[]> logins = Task.WhenAll(Enumerable.Range(0, WrongPasswords.FloodCount).Select(i => LogInAsync($"host{i}", "u", "stale")));
        _ordinaryRuns.Set();
        Assert.All(await logins, Assert.False);
        Assert.False(await LogInAsync("host7", "u", "stale"));
        Assert.Equal([("stale", false), ("stale", true)], _hashed);
    }

    [Fact]
    public async Task A_wrong_password_of_long_ago_does_not_make_a_sender_of_a_flood()
    {
        Assert.False(await LogInAsync("home", "u", "typo"));
        _clock.Advance(WrongPasswords.MemoryTime);
        for (int i = 0; i <= WrongPasswords.FloodCount; i++)
            Assert.False(await LogInAsync("elsewhere", "u", "guess"));
        Assert.True(await LogInAsync("home", "u", "right"));
        Assert.Equal([("guess", true), ("right", false)], _hashed.TakeLast(2));
    }

    public void Dispose()
    {
        _ordinaryRuns.Set();
        _slowRuns.Set();
    }

    private Task<bool> LogInAsync(string source, string user, string password, string stored = "right") =>
        _passwords.IsRightAsync(source, user, new LoginAttempt(user, ByteString.CopyFromUtf8(stored), Encoding.UTF8.GetBytes(password)), CancellationToken.None).WaitAsync(WaitMax);

    private bool Verify(ReadOnlySpan<byte> password, ReadOnlySpan<byte> hash, Action? pause)
    {
        _hashed.Enqueue((Encoding.UTF8.GetString(password), pause is not null));
        (pause is null ? _ordinaryRuns : _slowRuns).Wait();
        return password.SequenceEqual(hash);
    }
}
