using System.Net;
using System.Net.Sockets;
using Tenet.Client.Calls;
using Tenet.Client.Tests.Faults;
using Tenet.Client.Tests.Servers;

namespace Tenet.Client.Tests;

/// <summary>Leases are renewed although something else is wrong.</summary>
public sealed class RenewalTests
{
    private static readonly TimeSpan s_timeToLive = TimeSpan.FromHours(3);

    private readonly VirtualClock _clock = new();

    [Theory]
    [OnTenet]
    [OnEtcd]
    [Trait("Run", "Long")]
    public async Task Thousands_of_leases_are_renewed_at_once(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await using TenetClient client = server.Client(_clock);
        List<KeptLease> leases = [];
        while (leases.Count < 2500)
            leases.AddRange(await Task.WhenAll(Enumerable.Range(0, 250).Select(_ => client.Leases.HoldAsync(s_timeToLive))));
        await RenewAsync([.. leases]);
        await RenewAsync([.. leases]);
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_lease_that_the_user_may_not_renew_costs_no_other_lease(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await server.EnableUsersAsync("app/");
        await using TenetClient root = server.ClientOf("root");
        await using TenetClient client = server.Client(_clock, static options => options.User = options.Password = "app");
        KeptLease refused = await client.Leases.HoldAsync(s_timeToLive);
        KeptLease allowed = await client.Leases.HoldAsync(s_timeToLive);
        await root.Kv.PutAsync("secret", "", new PutOptions { LeaseId = refused.Id });
        for (int thirds = 0; thirds < 3; thirds++)
            await RenewAsync(allowed);
        await Eventually.TrueAsync("the refused lease is lost", () => refused.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_renewal_that_meets_a_frozen_endpoint_is_sent_to_another()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        Dictionary<string, BlockableLink> links = new() { ["a:1"] = new(), ["b:1"] = new() };
        await using TenetClient client = server.Client(_clock, options =>
        {
            options.Endpoints = [.. links.Keys];
            options.Connect = (endpoint, cancellation) => links[endpoint].Over(null)(server.Endpoint, cancellation);
        });
        KeptLease lease = await client.Leases.HoldAsync(s_timeToLive);
        foreach (BlockableLink link in links.Values.Concat(links.Values))
        {
            link.Block();
            await RenewAsync(lease);
            link.Unblock();
        }
    }

    [Fact]
    public async Task A_lock_that_is_released_during_an_outage_is_free_when_the_cluster_is_back()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using TenetClient client = server.Client(_clock);
        HeldLock held = await client.Locks.AcquireAsync("job", new LockOptions { TimeToLive = s_timeToLive });
        await server.StopAsync();
        Task releasing = held.DisposeAsync().AsTask();
        await _clock.AdvanceUntilAsync("the release has timed out", () => releasing.IsCompleted);
        await server.StartAsync();
        await using TenetClient other = server.Client();
        Task<HeldLock> next = other.Locks.AcquireAsync("job");
        await _clock.AdvanceUntilAsync("another client has the lock", () => next.IsCompleted);
        Assert.True((await next).IsHeld);
    }

    [Fact]
    public async Task A_name_server_that_hangs_fails_the_attempt_and_its_late_answer_is_used()
    {
        using TcpListener member = new(IPAddress.Loopback, 0);
        member.Start();
        using ManualResetEventSlim answers = new();
        int lookups = 0;
        Dialer dialer = new(EndpointAddress.Parse($"member.test:{((IPEndPoint)member.LocalEndpoint).Port}", false), new ChannelOptions(), new())
        {
            Resolve = _ =>
            {
                Interlocked.Increment(ref lookups);
                answers.Wait(Eventually.Limit);
                return [IPAddress.Loopback];
            },
        };
        await Assert.ThrowsAsync<DialException>(ConnectAsync);
        await Assert.ThrowsAsync<DialException>(ConnectAsync);

        answers.Set();
        await Eventually.TrueAsync("the member is reached", async _ => await Record.ExceptionAsync(ConnectAsync) is null);
        Assert.Equal(1, lookups);

        async Task ConnectAsync() => await (await dialer.ConnectBlockingAsync(failures: 1, CancellationToken.None)).DisposeAsync();
    }

    private async Task RenewAsync(params KeptLease[] leases)
    {
        long due = leases.Max(static lease => lease.NextRenewal);
        _clock.Advance(s_timeToLive / 3);
        await _clock.AdvanceUntilAsync("the leases are renewed", () => leases.All(lease => lease.NextRenewal > due + (s_timeToLive.TotalMilliseconds / 6)));
        Assert.All(leases, static lease => Assert.True(lease.IsHeld));
    }
}
