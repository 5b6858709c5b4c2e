using Tenet.Failures.Tests.Subjects;

namespace Tenet.Failures.Tests.Rig;

/// <summary>Takes all subjects through one failure side by side, on a cluster of their own.</summary>
internal sealed class Scenario(Site site, Failure failure, RestoreKind restore)
{
    // Processes take most of their processor time when they start. Many at once would starve the clusters that run.
    private static readonly SemaphoreSlim s_starting = new(2);

    private Dictionary<string, Subject> _subjects = [];

    /// <summary>The subjects by their names in the client's guide.</summary>
    public static OrderedDictionary<string, Func<Scenario, Subject>> Subjects { get; } = new()
    {
        ["settings"] = static scenario => new SettingsSubject(scenario),
        ["lock"] = static scenario => new LockSubject(scenario),
        ["semaphore"] = static scenario => new SemaphoreSubject(scenario),
        ["election"] = static scenario => new ElectionSubject(scenario),
        ["registration"] = static scenario => new RegistrationSubject(scenario),
        ["Orleans membership"] = static scenario => new MembershipSubject(scenario),
        ["watch"] = static scenario => new WatchSubject(scenario),
    };

    public Site Site => site;

    public Failure Failure => failure;

    public TimeSpan TimeToLive { get; } = TimeSpan.FromSeconds(failure switch
    {
        // Leases must outlast this outage, however long it takes.
        Failure.CompactionInAnOutage => 600,

        // A renewal must find another member, and perhaps wait for an election.
        Failure.SilentEndpoint or Failure.FrozenLeader => 40,
        _ => 20,
    });

    /// <summary>After this time, a lease that still exists has been renewed.</summary>
    private TimeSpan LongerThanLeases => TimeToLive + TimeSpan.FromSeconds(3);

    /// <summary>Gives the fault of each subject, or null if it saw what it should.</summary>
    public static async Task<Dictionary<string, Exception?>> RunAsync(ServerBinary binary, Failure failure, RestoreKind restore)
    {
        await using Site site = new(binary);
        Scenario scenario = new(site, failure, restore);
        try
        {
            await InTurnAsync(scenario.StartAsync);
            await scenario.FailAndRepairAsync();
            if (failure != Failure.Disposal)
                await scenario.EachAsync(static subject => subject.AfterAsync());
            await scenario.EachAsync(static subject => subject.CheckHistoryAsync());
        }
        finally
        {
            await Task.WhenAll(scenario._subjects.Values.Select(static subject => subject.DisposeAsync().AsTask())).WaitAsync(Wait.Limit);
        }

        return scenario._subjects.ToDictionary(static named => named.Key, static named => named.Value.Fault);
    }

    private static async Task InTurnAsync(Func<Task> start)
    {
        await s_starting.WaitAsync();
        try
        {
            await start();
        }
        finally
        {
            s_starting.Release();
        }
    }

    private async Task StartAsync()
    {
        await site.FoundAsync();

        // While the followers' endpoints are silent, every stream opens at the member that is going to fail.
        if (failure is Failure.SilentEndpoint or Failure.FrozenLeader)
            (await site.LeaderAsync()).Relay.Set(RelayState.Open);
        else
            site.SetRelays(RelayState.Open);
        _subjects = Subjects.ToDictionary(static named => named.Key, named => named.Value(this));
        await EachAsync(static subject => subject.StartAsync());
        site.SetRelays(RelayState.Open);
    }

    private async Task FailAndRepairAsync()
    {
        Member leader = await site.LeaderAsync();
        switch (failure)
        {
            case Failure.SilentEndpoint:
                leader.Relay.Set(RelayState.Silent);
                await DuringAsync(LongerThanLeases);
                leader.Relay.Set(RelayState.Open);
                break;
            case Failure.FrozenLeader:
                await leader.Program.PauseAsync();
                await DuringAsync(LongerThanLeases);
                await leader.Program.ResumeAsync();
                break;
            case Failure.LostQuorum:
                await Task.WhenAll(site.Members.Except([leader]).Select(static member => member.KillAsync()));
                await DuringAsync(LongerThanLeases);
                await InTurnAsync(site.StartMembersAsync);
                break;
            case Failure.Restore:
                await site.BackUpAsync();
                await EachAsync(static subject => subject.AfterBackupAsync());
                await InTurnAsync(() => site.RestoreAsync(restore));
                await DuringAsync();
                break;
            case Failure.CompactionInAnOutage:
                site.SetRelays(RelayState.Cut);
                await DuringAsync();
                await site.CompactAsync();
                site.SetRelays(RelayState.Open);
                break;
            case Failure.ChangedRoles:
                await site.RevokeAsync();

                // etcd checks a watch's permission only when it opens.
                site.SetRelays(RelayState.Cut);
                site.SetRelays(RelayState.Open);
                await DuringAsync();
                await site.GrantAsync();
                break;
            case Failure.BlockedPool:
                await BlockedPool.ForAsync(LongerThanLeases);
                await DuringAsync();
                break;
            case Failure.Disposal:
                await EachAsync(static subject => subject.Client.DisposeAsync().AsTask());
                await DuringAsync();
                break;
        }
    }

    private Task DuringAsync(TimeSpan atLeast = default) => Task.WhenAll(EachAsync(static subject => subject.DuringAsync()), Task.Delay(atLeast));

    /// <summary>A subject that fails leaves the scenario, and the others go on.</summary>
    private async Task EachAsync(Func<Subject, Task> step) => await Task.WhenAll(_subjects.Values.Select(async subject =>
        subject.Fault ??= await Record.ExceptionAsync(() => Task.Run(() => step(subject)).WaitAsync(2 * Wait.Limit))));
}
