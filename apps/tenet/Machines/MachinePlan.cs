using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Features.Pki;
using Tenet.Server.Plans;
using Tenet.State.Members;

namespace Tenet.App.Machines;

/// <summary>The plan of a cluster that <c>tenet init</c> has made: its members are the machines of its record. Users are the operator's, once root exists.</summary>
internal sealed class MachinePlan(PkiDirectory files, MemberOptions options, Func<Member?> running) : IPlanSource
{
    public bool RequiresAuthentication => OsFileSystem.Instance.FileExists(Path.Combine(options.DataDirectory, DataFiles.FoundingToken));

    public Func<Task> Listen { get; set; } = static () => Task.CompletedTask;

    public string AdviceAfterLoss => "Mount the members' disks, or run 'tenet init --restore=latest' on one machine";

    public string AdviceToRestoreArchive => $"stop the members, move {options.MemberDirectory} aside on each, and run 'tenet init --restore=latest' on one";

    public string AdviceToRestore(string snapshot) =>
        $"run `tenet init --dir {SalvageAdvice.Word(Path.GetFullPath(files[".."]))} --snapshot {snapshot}`";

    public Task BeforeServingAsync() => Listen();

    public Task<ClusterPlan> ReadAsync(CancellationToken cancellation)
    {
        MachineRoll? roll = running()?.Machines;
        ClusterRecord record = ClusterRecordStore.Newer(roll?.Applied, files.Record) ?? throw Missing(MachineLayout.Record);

        // A member that is removed must not be added again before the record says so too.
        IEnumerable<RecordedMachine> others = record.Machines.Where(machine => !IsOwn(machine) && roll?.Counts(machine) != false);
        PlannedMember[] members =
            [new(options.Name, options.AdvertisePeerUrls[0]), .. others.Select(static machine => new PlannedMember(machine.Name, machine.PeerUrl) { IsStandby = machine.Standby })];
        return Task.FromResult(new ClusterPlan(members) { TakesBackRemoved = false });
    }

    /// <summary>Every machine has a mark, so the service founds only what <c>tenet init</c> has begun.</summary>
    public Task<FoundingMark?> ReadMarkAsync(CancellationToken cancellation) =>
        Task.FromResult(running() is null ? files.Mark ?? throw Missing(MachineLayout.Mark) : files.Mark);

    public Task WriteMarkAsync(FoundingMark mark, CancellationToken cancellation)
    {
        files.Store(mark);
        return Task.CompletedTask;
    }

    /// <summary>After a move, the record still has this machine's former address.</summary>
    private bool IsOwn(RecordedMachine machine) => options.AdvertisePeerUrls.Contains(machine.PeerUrl) || machine.Name == options.Name;

    private IOException Missing(string name) => new($"{files[name]} is missing or damaged: run 'tenet join' again");
}
