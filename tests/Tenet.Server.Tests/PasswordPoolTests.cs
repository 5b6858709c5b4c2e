using Tenet.Protocol.Errors;
using Tenet.Server.Requests;

namespace Tenet.Server.Tests;

public sealed class PasswordPoolTests
{
    [Fact]
    public async Task Users_take_turns_at_the_password_pool_and_too_many_are_refused()
    {
        PasswordPool pool = new(1, TaskCreationOptions.RunContinuationsAsynchronously);
        using ManualResetEventSlim hold = new();
        using ManualResetEventSlim held = new();
        List<string> order = new();
        Task<int> first = pool.RunAsync("here", "first", () => Held(held, hold), CancellationToken.None);
        held.Wait();
        List<Task<int>> flood = new();
        for (int i = 0; i < PasswordQueue.WaitingPerUserMax; i++)
            flood.Add(pool.RunAsync("here", "flood", () => Note(order, "flood"), CancellationToken.None));
        Assert.Equal(EtcdErrors.TooManyRequests, Assert.Throws<RefusalException>(() => { _ = pool.RunAsync("here", "flood", () => 0, CancellationToken.None); }).Error);
        Task<int> other = pool.RunAsync("here", "other", () => Note(order, "other"), CancellationToken.None);
        Task<int> gone = pool.RunAsync("here", "gone", () => Note(order, "gone"), new CancellationToken(true));
        hold.Set();
        await Task.WhenAll([first, other, .. flood]);
        Assert.Equal(1, order.IndexOf("other"));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => gone);
        Assert.DoesNotContain("gone", order);
        await Assert.ThrowsAsync<InvalidOperationException>(() => pool.RunAsync<int>("here", "u", () => throw new InvalidOperationException(), CancellationToken.None));
    }

    [Fact]
    public void Addresses_take_turns_and_the_busiest_gives_way()
    {
        PasswordQueue queue = new();
        List<string> order = new();
        PasswordJob Job(string name) => new(() => order.Add(name), () => order.Add("no " + name));
        for (int user = 0; user < PasswordQueue.WaitingMax / PasswordQueue.WaitingPerUserMax; user++)
        {
            for (int i = 0; i < PasswordQueue.WaitingPerUserMax; i++)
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
        Assert.Equal(PasswordQueue.WaitingMax, left);
        // All others of that address have had one turn before anybody had two.
        Assert.Equal(1 + PasswordQueue.WaitingMax / PasswordQueue.WaitingPerUserMax, order.IndexOf("alice"));
    }

    [Fact]
    public void Users_of_one_address_that_wait_once_each_give_way_to_another_address_only()
    {
        PasswordQueue queue = new();
        for (int user = 0; user < PasswordQueue.WaitingMax; user++)
            Assert.True(queue.TryAdd("here", $"user{user}", new PasswordJob(static () => { }, static () => { }), out _));
        Assert.False(queue.Takes("here", "alice"));
        Assert.False(queue.TryAdd("here", "user1", new PasswordJob(static () => { }, static () => { }), out _));
        Assert.True(queue.TryAdd("elsewhere", "alice", new PasswordJob(static () => { }, static () => { }), out PasswordJob? displaced));
        Assert.NotNull(displaced);
        int left = 0;
        for (; queue.TryTake(out _); left++)
            Assert.True(left < PasswordQueue.WaitingMax);
        Assert.Equal(PasswordQueue.WaitingMax, left);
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
