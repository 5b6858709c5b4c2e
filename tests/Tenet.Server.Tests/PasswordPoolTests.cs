using Tenet.Protocol.Errors;
using Tenet.Server.Requests;

namespace Tenet.Server.Tests;

public sealed class PasswordPoolTests
{
    private const int WaitingMax = 256;
    private const int PerUser = 8;

    [Fact]
    public async Task Users_take_turns_at_the_password_pool_and_only_a_full_queue_refuses()
    {
        PasswordPool pool = new(static () => 1, WaitingMax, static () => Passwords.SharingMax, TaskCreationOptions.RunContinuationsAsynchronously);
        using ManualResetEventSlim hold = new();
        using ManualResetEventSlim held = new();
        List<string> order = new();
        Task<int> Run(string user, object key, CancellationToken cancellation = default) => pool.RunAsync("here", user, key, () => Note(order, user), cancellation);
        Task<int> first = pool.RunAsync("here", "first", "first", () => Held(held, hold), CancellationToken.None);
        held.Wait();
        List<Task<int>> many = [.. Enumerable.Range(0, WaitingMax - 2).Select(i => Run("many", i))];
        Task<int> other = Run("other", "other");
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Run("gone", "gone", new CancellationToken(true)));
        Assert.Equal(EtcdErrors.TooManyRequests, (await Assert.ThrowsAsync<RefusalException>(() => Run("many", "one more"))).Error);
        // The refusal does not show that equal work waits.
        Assert.Equal(EtcdErrors.TooManyRequests, (await Assert.ThrowsAsync<RefusalException>(() => Run("many", "other"))).Error);
        hold.Set();
        await Task.WhenAll([first, other, .. many]);
        Assert.Equal(1, order.IndexOf("other"));
        Assert.DoesNotContain("gone", order);
        await Assert.ThrowsAsync<InvalidOperationException>(() => pool.RunAsync<int>("here", "u", "u", () => throw new InvalidOperationException(), CancellationToken.None));
    }

    [Fact]
    public async Task Equal_work_runs_once_also_if_its_first_caller_has_gone_and_its_result_is_not_kept()
    {
        PasswordPool pool = new(static () => 1, WaitingMax, static () => Passwords.SharingMax, TaskCreationOptions.RunContinuationsAsynchronously);
        using ManualResetEventSlim hold = new();
        using ManualResetEventSlim held = new();
        int runs = 0;
        Task<int> Run(CancellationToken cancellation) => pool.RunAsync("here", "u", "same", () => ++runs, cancellation);
        _ = pool.RunAsync("here", "first", "first", () => Held(held, hold), CancellationToken.None);
        held.Wait();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Run(new CancellationToken(true)));
        Task<int[]> equal = Task.WhenAll(Enumerable.Range(0, 2 * WaitingMax).Select(_ => Run(CancellationToken.None)));
        hold.Set();
        Assert.All(await equal, static result => Assert.Equal(1, result));
        Assert.Equal(2, await Run(CancellationToken.None));
    }

    [Fact]
    public void Addresses_take_turns_and_the_busiest_gives_way()
    {
        PasswordQueue queue = new(WaitingMax);
        List<string> order = new();
        PasswordJob Job(string name) => new(() => order.Add(name), () => order.Add("no " + name));
        for (int user = 0; user < WaitingMax / PerUser; user++)
        {
            for (int i = 0; i < PerUser; i++)
                Assert.True(queue.TryAdd("attacker", $"user{user}", Job($"user{user}"), out _));
        }

        Assert.False(queue.Takes("attacker", "user3"));
        Assert.True(queue.TryAdd("attacker", "alice", Job("alice"), out PasswordJob? first));
        Assert.True(queue.TryAdd("home", "user3", Job("home"), out PasswordJob? second));
        first!.Refuse();
        second!.Refuse();
        Assert.All(order, name => Assert.StartsWith("no user", name));
        order.Clear();
        for (int i = 0; i < 2; i++)
        {
            Assert.True(queue.TryTake(out PasswordJob? next));
            next.Run();
        }

        Assert.Equal(["user0", "home"], order);
        int left = 2;
        for (; queue.TryTake(out PasswordJob? next); left++)
            next.Run();
        Assert.Equal(WaitingMax, left);
        // All others of that address have had one turn before anybody had two.
        Assert.Equal(1 + WaitingMax / PerUser, order.IndexOf("alice"));
    }

    [Fact]
    public void Users_of_one_address_that_wait_once_each_give_way_to_another_address_only()
    {
        PasswordQueue queue = new(WaitingMax);
        for (int user = 0; user < WaitingMax; user++)
            Assert.True(queue.TryAdd("here", $"user{user}", new PasswordJob(static () => { }, static () => { }), out _));
        Assert.False(queue.Takes("here", "alice"));
        Assert.False(queue.TryAdd("here", "user1", new PasswordJob(static () => { }, static () => { }), out _));
        Assert.True(queue.TryAdd("elsewhere", "alice", new PasswordJob(static () => { }, static () => { }), out PasswordJob? displaced));
        Assert.NotNull(displaced);
        int left = 0;
        for (; queue.TryTake(out _); left++)
            Assert.True(left < WaitingMax);
        Assert.Equal(WaitingMax, left);
    }

    private static int Held(ManualResetEventSlim held, ManualResetEventSlim hold)
    {
        held.Set();
        hold.Wait();
        return 0;
    }

    private static int Note(List<string> order, string user)
    {
        order.Add(user);
        return 0;
    }
}
