using Tenet.Client;
using Tenet.Client.Calls;

namespace Tenet.Hosting.Tests.Guest;

/// <summary>
/// The contract of docs/embedding.md, in real processes. In each case the process lives, other instances keep their locks and can write, health
/// checks are true, and all recovers.
/// </summary>
[Trait("Run", "Long")]
public sealed class MisbehavingHostTests : IDisposable
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(8);

    private ThreeHosts _hosts = null!;
    private int _locks;

    [Theory]
    [InlineData("logger-throws")]
    [InlineData("logger-blocks")]
    [InlineData("meters-throw")]
    [InlineData("meters-block")]
    [InlineData("traces-throw")]
    [InlineData("traces-block")]
    [InlineData("heap-used")]
    public async Task Nobody_notices_beside_the_leader_a_follower_or_all(string trouble)
    {
        await StartAsync();
        HostProcess leader = await _hosts.LeaderAsync();
        HostProcess[] followers = [.. _hosts.All.Except([leader])];
        foreach (HostProcess[] troubled in (HostProcess[][])[[leader], [followers[0]], _hosts.All])
        {
            HeldLock outside = await BeginAsync(trouble, troubled);

            // Elections make every loop log.
            await _hosts.MoveLeaderAsync(followers[1]);
            await _hosts.MoveLeaderAsync(leader);
            await OutlastTtlAsync(_hosts.All);
            await AssertUnharmedAsync(_hosts.All, outside);
            await EndAsync(troubled);
        }
    }

    [Fact]
    public async Task A_blocked_pool_harms_only_its_own_instance_each_time()
    {
        await StartAsync();
        foreach (bool besideLeader in (bool[])[true, false, true, false])
        {
            HostProcess leader = await _hosts.LeaderAsync();
            HostProcess troubled = _hosts.All.First(host => host == leader == besideLeader);
            HostProcess[] others = [.. _hosts.All.Except([troubled])];
            HeldLock outside = await BeginAsync("pool-blocks", [troubled]);
            await troubled.UntilAsync("check tenet-ready", "thread pool");
            await OutlastTtlAsync(others);
            Assert.StartsWith("Unhealthy", await troubled.AskAsync("check tenet-ready"));
            Assert.Equal("Healthy", await troubled.AskAsync("check tenet-live"));
            Assert.Equal("False", await troubled.AskAsync("holds"));
            await AssertUnharmedAsync(others, outside);
            await EndAsync([troubled]);
            Assert.Equal(besideLeader, leader != await _hosts.LeaderAsync());
        }
    }

    [Fact]
    public async Task While_all_pools_are_blocked_the_leader_stays_and_no_lease_expires()
    {
        await StartAsync();
        ulong term = (await _hosts.StatusAsync(await _hosts.LeaderAsync())).RaftTerm;
        await PutOnLeaseAsync(_hosts.Client, TimeSpan.FromSeconds(5));
        await BeginAsync("pool-blocks", _hosts.All);
        await Task.WhenAll(_hosts.All.Select(static host => host.UntilAsync("holds", "False")));
        await EndAsync(_hosts.All);
        Assert.NotNull(await _hosts.Client.GetAsync("leased"));
        Assert.Equal(term, (await _hosts.StatusAsync(_hosts.All[0])).RaftTerm);
        await Eventually.TrueAsync("the lease expires after all", async _ => await _hosts.Client.GetAsync("leased") is null);
    }

    [Fact]
    public async Task A_full_heap_harms_only_its_own_member_which_its_host_can_start_again()
    {
        // With background GC, .NET itself can crash at the heap limit. docs/embedding.md names this setting.
        await StartAsync(hasBackgroundGc: false);
        foreach (bool besideLeader in (bool[])[true, false])
        {
            HostProcess leader = await _hosts.LeaderAsync();
            HostProcess troubled = _hosts.All.First(host => host == leader == besideLeader);
            HostProcess[] others = [.. _hosts.All.Except([troubled])];
            HeldLock outside = await BeginAsync("", []);
            Task<string> exhausted = troubled.AskAsync("exhaust-heap");
            while (!exhausted.IsCompleted)
                await WriteLargeValueAsync(_hosts.Direct[others[0]]);
            Assert.Equal("True", await exhausted);
            await OutlastTtlAsync(others);

            // A lack of memory ends the member if it strikes a loop, and otherwise only a connection.
            string failure = await troubled.AskAsync("failure");
            Assert.Matches("^none$|out of memory", failure);
            Assert.StartsWith(failure == "none" ? "Healthy" : "Unhealthy", await troubled.AskAsync("check tenet-live"));
            await AssertUnharmedAsync(others, outside);
            await troubled.AskAsync("restart");
            await EndAsync([]);
        }
    }

    public void Dispose() => _hosts.Dispose();

    private static async Task WriteLargeValueAsync(TenetClient client)
    {
        try
        {
            await client.PutAsync("large", new string('v', 1_000_000));
        }
        catch (CallException failure) when (failure is OutcomeUnknownException or UnavailableException)
        {
            // The leader has failed under this write.
        }
    }

    private static async Task PutOnLeaseAsync(TenetClient client, TimeSpan ttl) =>
        await client.Kv.PutAsync("leased", "", new PutOptions { LeaseId = (await client.Leases.GrantAsync(ttl)).Id });

    private Task StartAsync(bool hasBackgroundGc = true)
    {
        _hosts = new ThreeHosts(hasBackgroundGc);
        return _hosts.ReadyAsync();
    }

    /// <summary>Each instance and an outside client take a lock. Then the trouble begins.</summary>
    private async Task<HeldLock> BeginAsync(string trouble, HostProcess[] troubled)
    {
        foreach (HostProcess host in _hosts.All)
            await host.AskAsync($"lock {++_locks}");
        HeldLock outside = await _hosts.Client.Locks.AcquireAsync($"{++_locks}", new LockOptions { TimeToLive = Ttl });
        await Task.WhenAll(troubled.Select(host => host.AskAsync($"begin {trouble}")));
        return outside;
    }

    /// <summary>Writes at each of the members until a lease that nobody renews has expired. So the locks' leases would have expired too.</summary>
    private async Task OutlastTtlAsync(HostProcess[] members)
    {
        await PutOnLeaseAsync(_hosts.Direct[members[0]], Ttl);
        await Eventually.TrueAsync("a lease expires", async _ =>
        {
            foreach (HostProcess member in members)
                await _hosts.Direct[member].PutAsync("key", "value");
            return await _hosts.Direct[members[0]].GetAsync("leased") is null;
        });
    }

    private static async Task AssertUnharmedAsync(HostProcess[] members, HeldLock outside)
    {
        Assert.True(outside.IsHeld);
        foreach (HostProcess member in members)
        {
            Assert.Equal("True", await member.AskAsync("holds"));
            Assert.Equal("Healthy", await member.AskAsync("check tenet-ready"));
        }
    }

    private async Task EndAsync(HostProcess[] troubled)
    {
        Assert.All(await Task.WhenAll(troubled.Select(static host => host.AskAsync("end"))), static hasStruck => Assert.Equal("True", hasStruck));
        await _hosts.ReadyAsync();
        foreach (HostProcess host in _hosts.All)
        {
            Assert.Equal("none", await host.AskAsync("failure"));
            await _hosts.Direct[host].PutAsync("key", "again");
        }
    }
}
