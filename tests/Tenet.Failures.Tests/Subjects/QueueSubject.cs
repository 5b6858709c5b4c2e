using Medallion.Threading;
using Tenet.DistributedLock;

namespace Tenet.Failures.Tests.Subjects;

/// <summary>
/// A lock or a semaphore whose places are all held. A waiter of the DistributedLock library comes next, and then one of
/// <see cref="TenetClient.Locks"/>. Another caller tries with a timeout.
/// </summary>
internal abstract class QueueSubject(Scenario scenario, string name, int places) : Subject(scenario)
{
    private static readonly TimeSpan s_tryTime = TimeSpan.FromSeconds(1);

    private readonly List<TenetLockHandle> _holders = [];
    private Task<IDistributedSynchronizationHandle> _waiter = null!;
    private Task<HeldLock> _plainWaiter = null!;

    protected string Name => name;

    protected int Places => places;

    protected LockOptions Options => new() { TimeToLive = TimeToLive };

    protected TenetDistributedSynchronizationProvider Provider => new(Client, Options);

    public override async Task StartAsync()
    {
        while (_holders.Count < places)
            _holders.Add((TenetLockHandle)await AcquireAsync());
        _waiter = AcquireAsync();
        await QueueHasAsync(places + 1);
        _plainWaiter = AcquirePlainAsync();
        await QueueHasAsync(places + 2);
    }

    public override async Task DuringAsync()
    {
        switch (Failure)
        {
            case Failure.SilentEndpoint or Failure.FrozenLeader or Failure.BlockedPool:
                Assert.Null(await Wait.RepeatAsync(() => TryAsync(s_tryTime), static failure => failure is UnavailableException));
                break;
            case Failure.LostQuorum:
                await Wait.ThrowsAsync<UnavailableException>(TryAsync(s_tryTime));
                await AllAreLostAsync();
                await Wait.ThrowsAsync<OwnershipLostException>(_plainWaiter);
                Assert.False(_waiter.IsCompleted, $"the waiter has ended: {_waiter.Exception}");
                break;
            case Failure.Restore:
                await AllAreLostAsync();
                await Wait.ThrowsAsync<OwnershipLostException>(_plainWaiter);
                break;
            case Failure.CompactionInAnOutage:
                await Wait.ThrowsAsync<UnavailableException>(TryAsync(s_tryTime));
                await Site.DeleteAsync((await Site.ListAsync(name))[0].KeyText);
                break;
            case Failure.ChangedRoles:
                await CallersThrowAsync<AccessDeniedException>();
                await AllAreLostAsync();
                break;
            case Failure.Disposal:
                await CallersThrowAsync<ClientDisposedException>();
                await AllAreLostAsync();
                await QueueHasAsync(0);
                break;
        }
    }

    public override async Task AfterAsync()
    {
        switch (Failure)
        {
            case Failure.LostQuorum or Failure.Restore:
                await TakesOverAsync(_waiter);
                break;
            case Failure.ChangedRoles:
                await TakesOverAsync(AcquireAsync());
                break;
            case Failure.CompactionInAnOutage:
                await Wait.UntilAsync(() => _holders[0].HandleLostToken.IsCancellationRequested);
                await WaitersFollowInOrderAsync();
                break;
            default:
                await AssertHeldAsync(_holders[0]);
                Assert.False(_waiter.IsCompleted, $"the waiter has ended: {_waiter.Exception}");
                await _holders[0].DisposeAsync();
                await WaitersFollowInOrderAsync();
                break;
        }
    }

    protected abstract Task<IDistributedSynchronizationHandle> AcquireAsync();

    protected abstract Task<IDistributedSynchronizationHandle?> TryAsync(TimeSpan timeout);

    protected abstract Task<HeldLock> AcquirePlainAsync();

    private Task QueueHasAsync(int keys) => Wait.UntilAsync(async () => (await Site.ListAsync(name)).Count == keys);

    private Task AllAreLostAsync() => Wait.UntilAsync(() => _holders.TrueForAll(static holder => holder.HandleLostToken.IsCancellationRequested));

    private async Task CallersThrowAsync<T>()
        where T : Exception
    {
        await Wait.ThrowsAsync<T>(_waiter);
        await Wait.ThrowsAsync<T>(_plainWaiter);
        await Wait.ThrowsAsync<T>(TryAsync(Wait.Limit));
    }

    private async Task AssertHeldAsync(TenetLockHandle holder)
    {
        Assert.False(holder.HandleLostToken.IsCancellationRequested, "the holder was told of a loss");
        Assert.True(await Site.HoldsAsync(holder.StillHeld), "the holder's key is gone");
    }

    /// <summary>The former holders do not release, so the new one must wait for the cluster to drop one of them.</summary>
    private async Task TakesOverAsync(Task<IDistributedSynchronizationHandle> waiter)
    {
        await using TenetLockHandle next = (TenetLockHandle)await Wait.ResultAsync(waiter);
        await AssertHeldAsync(next);
        Assert.Contains(false, await Task.WhenAll(_holders.Select(holder => Site.HoldsAsync(holder.StillHeld))));
        Assert.All(_holders, holder => Assert.True(next.FencingRevision > holder.FencingRevision));
    }

    private async Task WaitersFollowInOrderAsync()
    {
        await using (TenetLockHandle next = (TenetLockHandle)await Wait.ResultAsync(_waiter))
        {
            await Task.WhenAll(_holders.Skip(1).Append(next).Select(AssertHeldAsync));
            Assert.False(_plainWaiter.IsCompleted, $"the second waiter has ended: {_plainWaiter.Exception}");
        }

        await using HeldLock last = await Wait.ResultAsync(_plainWaiter);
        Assert.True(last.IsHeld);
    }
}
