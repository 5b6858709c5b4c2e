using Tenet.Client.Calls;
using Tenet.Client.Tests.Faults;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;

namespace Tenet.Client.Tests;

[Collection(SharedServersCollection.Name)]
public sealed class LeaseTests(SharedServers servers)
{
    private static readonly TimeSpan s_timeToLive = TimeSpan.FromHours(3);
    private static readonly TimeSpan s_third = s_timeToLive / 3;
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(1);

    private readonly VirtualClock _clock = new();

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_lease_takes_its_keys_with_it(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        LeaseGrant lease = await client.Leases.GrantAsync(TimeSpan.FromSeconds(100));
        await client.Kv.PutAsync("lease/key", "", new PutOptions { LeaseId = lease.Id });
        LeaseStatus status = (await client.Leases.StatusAsync(lease.Id, keys: true))!;
        Assert.Equal(TimeSpan.FromSeconds(100), status.Granted);
        Assert.Equal("lease/key"u8.ToArray(), Assert.Single(status.Keys).ToArray());
        Assert.Contains(lease.Id, await client.Leases.ListAsync());
        Assert.Equal(TimeSpan.FromSeconds(100), await client.Leases.KeepAliveOnceAsync(lease.Id));
        await client.Leases.RevokeAsync(lease.Id);
        Assert.Null(await client.Kv.GetAsync("lease/key"));
        Assert.Null(await client.Leases.StatusAsync(lease.Id));
        CallException unknown = await Assert.ThrowsAsync<CallException>(() => client.Leases.KeepAliveOnceAsync(lease.Id));
        Assert.Equal((StatusCode.NotFound, EtcdErrors.LeaseNotFound.Message), (unknown.Code, unknown.Message));
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_lease_that_is_kept_alive_outlives_its_time_and_goes_when_it_is_given_up(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind, _clock);
        await using KeptLease lease = await client.Leases.HoldAsync(s_timeToLive);
        await client.Kv.PutAsync("kept/key", "", new PutOptions { LeaseId = lease.Id });
        for (int thirds = 0; thirds < 7; thirds++)
        {
            long renewal = lease.NextRenewal;
            _clock.Advance(s_third);
            await Eventually.TrueAsync("the server has answered the renewal", () => lease.NextRenewal != renewal);
        }

        Assert.True(lease.IsHeld);
        Assert.NotNull(await client.Kv.GetAsync("kept/key"));
        await lease.DisposeAsync();
        Assert.True(lease.Lost.IsCancellationRequested);
        Assert.Null(await client.Kv.GetAsync("kept/key"));
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_lease_that_somebody_revokes_is_told_to_its_holder(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind, _clock);
        await using KeptLease lease = await client.Leases.HoldAsync(s_timeToLive);
        await client.Leases.RevokeAsync(lease.Id);
        _clock.Advance(s_third);
        await Eventually.TrueAsync("the holder is told", () => lease.Lost.IsCancellationRequested);
        Assert.False(lease.IsHeld);
    }

    [Theory]
    [InlineData(5, 4_500)]
    [InlineData(60, 59_000)]
    public async Task A_lost_lease_is_told_to_its_holder_before_the_server_lets_it_go(int seconds, int lostAfterMilliseconds)
    {
        BlockableLink link = new();
        await using TenetClient client = (await servers.GetAsync(ServerKind.Tenet)).Client(_clock, options => options.Connect = link.Over(null));
        KeptLease lease = await client.Leases.HoldAsync(TimeSpan.FromSeconds(seconds));
        link.Block();
        AssertIsLostIn(TimeSpan.FromMilliseconds(lostAfterMilliseconds), lease);
        link.Unblock();
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task The_time_to_live_counts_from_the_sending_of_a_renewal_and_not_from_its_answer(ServerKind kind)
    {
        BlockableLink link = new();
        await using TenetClient client = (await servers.GetAsync(kind)).Client(_clock, options => options.Connect = link.Over(null));
        KeptLease lease = await client.Leases.HoldAsync(s_timeToLive);
        long renewal = lease.NextRenewal;
        link.Block();
        _clock.Advance(s_third);
        await Eventually.TrueAsync("the renewal is sent", () => lease.NextCheck != renewal);
        TimeSpan delay = s_third / 2;
        _clock.Advance(delay);
        link.Unblock();
        await Eventually.TrueAsync("the renewal is answered", () => lease.NextRenewal != renewal);

        link.Block();
        AssertIsLostIn(s_timeToLive - delay - TimeSpan.FromSeconds(1), lease);
        link.Unblock();
    }

    [Fact]
    public async Task The_time_to_live_counts_from_the_request_for_the_lease_and_not_from_its_answer()
    {
        BlockableLink link = new();
        await using TenetClient client = (await servers.GetAsync(ServerKind.Tenet)).Client(_clock, options => options.Connect = link.Over(null));
        link.Block();
        Task<KeptLease> holding = client.Leases.HoldAsync(s_timeToLive);
        TimeSpan delay = TimeSpan.FromSeconds(5);
        _clock.Advance(delay);
        link.Unblock();
        KeptLease lease = await holding;

        link.Block();
        AssertIsLostIn(s_timeToLive - delay - TimeSpan.FromSeconds(1), lease);
        link.Unblock();
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task Leases_live_on_over_a_restart_of_the_server(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await using TenetClient client = server.Client(_clock);
        KeptLease one = await client.Leases.HoldAsync(10 * s_timeToLive);
        KeptLease other = await client.Leases.HoldAsync(s_timeToLive);
        long renewal = other.NextRenewal;
        await server.StopAsync();
        await server.StartAsync();
        _clock.Advance(s_third);
        await _clock.AdvanceUntilAsync("the lease is renewed", () => other.NextRenewal != renewal);
        Assert.True(one.IsHeld && other.IsHeld);
        await Assert.ThrowsAsync<InvalidOperationException>(() => client.Leases.KeepAliveAsync(one.Id).WaitAsync(Eventually.Limit));
    }

    [Fact]
    public async Task Giving_a_lease_up_ends_even_if_nobody_can_be_told()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using TenetClient client = server.Client(_clock, options => options.CallTimeout = Timeout.InfiniteTimeSpan);
        KeptLease lease = await client.Leases.HoldAsync(s_timeToLive);
        await server.StopAsync();
        Task givingUp = lease.DisposeAsync().AsTask();
        await Eventually.TrueAsync("it has ended", () =>
        {
            _clock.Advance(s_timeToLive);
            return givingUp.IsCompleted;
        });
        await givingUp;
        Assert.True(lease.Lost.IsCancellationRequested);
    }

    private void AssertIsLostIn(TimeSpan time, KeptLease lease)
    {
        _clock.Advance(time - s_tick);
        Assert.True(lease.IsHeld);
        Assert.False(lease.Lost.IsCancellationRequested);
        _clock.Advance(s_tick);
        Assert.False(lease.IsHeld);

        // The alarm's thread may have ended the lease first, and be about to cancel the token.
        Assert.True(lease.Lost.WaitHandle.WaitOne(Eventually.Limit));
    }
}
