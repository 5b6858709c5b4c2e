using Medallion.Threading;

namespace Tenet.Failures.Tests.Subjects;

internal sealed class SemaphoreSubject(Scenario scenario) : QueueSubject(scenario, "semaphore", places: 2)
{
    protected override async Task<IDistributedSynchronizationHandle> AcquireAsync() => await Provider.CreateSemaphore(Name, Places).AcquireAsync(null, Stop);

    protected override async Task<IDistributedSynchronizationHandle?> TryAsync(TimeSpan timeout) => await Provider.CreateSemaphore(Name, Places).TryAcquireAsync(timeout, Stop);

    protected override Task<HeldLock> AcquirePlainAsync() => Client.Locks.AcquireSemaphoreAsync(Name, Places, Options, Stop);
}
