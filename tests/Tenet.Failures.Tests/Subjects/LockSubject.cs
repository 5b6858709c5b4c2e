using Medallion.Threading;

namespace Tenet.Failures.Tests.Subjects;

internal sealed class LockSubject(Scenario scenario) : QueueSubject(scenario, "lock", places: 1)
{
    protected override async Task<IDistributedSynchronizationHandle> AcquireAsync() => await Provider.CreateLock(Name).AcquireAsync(null, Stop);

    protected override async Task<IDistributedSynchronizationHandle?> TryAsync(TimeSpan timeout) => await Provider.CreateLock(Name).TryAcquireAsync(timeout, Stop);

    protected override Task<HeldLock> AcquirePlainAsync() => Client.Locks.AcquireAsync(Name, Options, Stop);
}
