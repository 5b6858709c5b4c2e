using Microsoft.AspNetCore.Http;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Tests;

/// <summary>A waiter whose lease ends is told by the exception's type whether acquiring again can help.</summary>
public sealed class DeniedWaiterTests
{
    private static readonly LockOptions s_options = new() { TimeToLive = TimeSpan.FromHours(3) };

    private readonly VirtualClock _clock = new();
    private readonly RecordedLines _lines = new();
    private volatile EtcdError _renewal = EtcdErrors.PermissionDenied;
    private volatile bool _refusesLogins;
    private int _leases;
    private int _waiters;

    [Fact]
    public async Task Each_of_many_waiters_and_candidates_learns_that_its_permission_is_gone()
    {
        await using FakeServer server = await FakeServer.StartAsync(AnswerAsync);
        await using TenetClient client = Client(server);
        Task[] waiters = [.. Enumerable.Range(0, 10).SelectMany(_ => (Task[])
        [
            client.Locks.AcquireAsync("job", s_options),
            client.Locks.AcquireSemaphoreAsync("slots", 2, s_options),
            client.Elections.CampaignAsync("office", "me", s_options),
        ])];
        await RenewAsync(waiters.Length);
        await Eventually.TrueAsync("each lease was refused, without pauses", () => FailedRenewals(EtcdErrors.PermissionDenied) == waiters.Length);
        Assert.All(await ExpireAsync<AccessDeniedException>(waiters), static denial => Assert.Equal(StatusCode.PermissionDenied, denial.Code));
    }

    [Fact]
    public async Task A_waiter_learns_that_its_password_was_changed_even_if_an_outage_follows()
    {
        await using FakeServer server = await FakeServer.StartAsync(AnswerAsync);
        await using TenetClient client = Client(server);
        _renewal = EtcdErrors.InvalidAuthToken;
        Task waiter = client.Locks.AcquireAsync("job", s_options);
        await RenewAsync(1, () => _refusesLogins = true);
        await FailsWithAsync(EtcdErrors.AuthFailed);
        (_renewal, _refusesLogins) = (EtcdErrors.NoLeader, false);
        await FailsWithAsync(EtcdErrors.NoLeader);
        Assert.Equal(EtcdErrors.AuthFailed.Message, (await ExpireAsync<AccessDeniedException>(waiter))[0].Message);
    }

    [Fact]
    public async Task An_old_token_and_the_refusal_of_an_unknown_cluster_are_no_denial()
    {
        await using FakeServer server = await FakeServer.StartAsync(AnswerAsync);
        await using FakeServer stray = await FakeServer.StartAsync(static context => FakeServer.RefuseAsync(context, EtcdErrors.AuthFailed));
        await using TenetClient client = Client(server);
        _renewal = EtcdErrors.InvalidAuthToken;
        Task waiter = client.Locks.AcquireAsync("job", s_options);
        await RenewAsync(1, () => client.Invoker.UseEndpoints([server.Endpoint, stray.Endpoint]));
        await FailsWithAsync(EtcdErrors.AuthFailed);
        await ExpireAsync<OwnershipLostException>(waiter);
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_permission_that_is_back_in_time_leaves_no_denial_behind(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await server.EnableUsersAsync("app/");
        await using TenetClient root = server.ClientOf("root");
        await using TenetClient client = server.Client(_clock, LimitedUser.LogIn);
        KeptLease lease = await client.Leases.HoldAsync(TimeSpan.FromHours(3));
        await client.Kv.PutAsync("app/key", "", new PutOptions { LeaseId = lease.Id });
        await root.Auth.RevokeRoleAsync("app", "app");
        _clock.Advance(TimeSpan.FromHours(1));
        await _clock.AdvanceUntilAsync("the renewal is refused", () => lease.WasRefused);
        await root.Auth.GrantRoleAsync("app", "app");
        await _clock.AdvanceUntilAsync("the denial is forgotten", () => !lease.WasRefused);
        Assert.True(lease.IsHeld);
    }

    private TenetClient Client(FakeServer server)
    {
        TenetClientOptions options = new TenetClientOptions { Endpoints = [server.Endpoint], User = "app", Password = "app" }.On(_clock);
        options.CallTimeout = Timeout.InfiniteTimeSpan;
        return new(options, _lines);
    }

    private async Task RenewAsync(int waiters, Action? before = null)
    {
        await Eventually.TrueAsync("all have a lease", () => Volatile.Read(ref _waiters) == waiters);
        before?.Invoke();
        _clock.Advance(s_options.TimeToLive / 3);
    }

    private Task FailsWithAsync(EtcdError error) => _clock.AdvanceUntilAsync($"a renewal fails with {error.Message}", () => FailedRenewals(error) > 0);

    private Task<T[]> ExpireAsync<T>(params Task[] waiters)
        where T : Exception
    {
        _clock.Advance(s_options.TimeToLive);
        return Task.WhenAll(waiters.Select(static waiter => Assert.ThrowsAsync<T>(() => waiter.WaitAsync(Eventually.Limit))));
    }

    /// <summary>Leaves the waiters' transactions open, so that only their leases can tell them anything.</summary>
    private Task AnswerAsync(HttpContext context)
    {
        PathString path = context.Request.Path;
        if (path == AuthMethods.Authenticate.Path)
            return _refusesLogins ? FakeServer.RefuseAsync(context, EtcdErrors.AuthFailed) : FakeServer.AnswerAsync(context, new AuthenticateResponse { Token = "token" });
        if (path == LeaseMethods.LeaseKeepAlive.Path)
            return FakeServer.RefuseAsync(context, _renewal);
        if (path == LeaseMethods.LeaseGrant.Path)
        {
            long seconds = (long)s_options.TimeToLive.TotalSeconds;
            return FakeServer.AnswerAsync(context, new LeaseGrantResponse { Header = new() { ClusterId = 1 }, ID = Interlocked.Increment(ref _leases), TTL = seconds });
        }

        if (path != KvMethods.Txn.Path)
            return FakeServer.RefuseAsync(context, EtcdErrors.PermissionDenied);
        Interlocked.Increment(ref _waiters);
        return Task.Delay(Timeout.Infinite, context.RequestAborted);
    }

    /// <summary>The client writes this line after its leases know of the failure.</summary>
    private int FailedRenewals(EtcdError error) => _lines.Told.Count(line => line == $"Debug: the stream of lease renewals ended: {error.Message}");
}
