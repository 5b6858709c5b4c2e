using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Archives;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Faults;
using Tenet.Simulation.Workload;

namespace Tenet.Simulation.Worlds;

/// <content>A world's life: founding, faults under load, healing, and what must hold then.</content>
internal sealed partial class World
{
    private static readonly TimeSpan FoundingMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LeasesMax = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan HealingMax = TimeSpan.FromSeconds(60);

    /// <summary>The newest revision that any client has heard of.</summary>
    public long HighestRevision { get; private set; }

    /// <summary>The member that leads, by its own word and the newest term; null if none does.</summary>
    public SimMember? Leader()
    {
        SimMember? leader = null;
        foreach (SimMember member in _members)
        {
            if (member is { IsRunning: true, Member: { } running } && running.Engine.State.IsLeader
                && (leader is null || running.Engine.State.Term > leader.Member!.Engine.State.Term))
            {
                leader = member;
            }
        }

        return leader;
    }

    /// <summary>A client was answered.</summary>
    public void Answered(IMessage response)
    {
        long revision = response switch
        {
            PutResponse put => put.Header.Revision,
            TxnResponse transaction => transaction.Header.Revision,
            DeleteRangeResponse delete => delete.Header.Revision,
            RangeResponse range => range.Header.Revision,
            _ => 0,
        };
        HighestRevision = Math.Max(HighestRevision, revision);
    }

    public void Run()
    {
        Begin();
        BeginLimits();
        FaultMix.Begin();
        Phase("faults");
        RunUntil(Now + Plan.FaultPhase.Ticks);
        if (Archive is not null)
            new ArchiveChecker(this, Archive.Random.Fork()).Probe(2);
        Heal();
    }

    /// <summary>Founds the cluster, sets it up and starts its clients.</summary>
    public void Begin()
    {
        Archive?.IsFaulty = true;
        Found();
        CreateUsers();
        PrepareDamage();
        SetUpFeatures();
        Load.Begin();
    }

    private void Phase(string name) => Trace.Add(Now, TraceKind.Phase, "", 0, 0, name);

    private void Found()
    {
        Phase("founding");
        foreach (SimMember member in _members.Where(static member => member.IsWanted).ToArray())
            At(Now + (long)(_schedule.NextDouble() * TimeSpan.TicksPerSecond), member.Start);
        Require(Planned is null ? FoundingMax : SetUpMax, "a founded cluster that serves", () => _members.TrueForAll(static member => !member.IsWanted || member.Member?.Ready.IsCompleted == true));
    }

    private void CreateUsers()
    {
        if (!Plan.Calls.HasUsers)
            return;
        Task setUp = Load.Start(Load.Administrator.SetUpAsync);
        Require(HealingMax, "authentication", () => setUp.IsCompleted);
    }

    private void Heal()
    {
        Phase("healing");
        FaultMix.End();
        if (Plan.Faults.Contains(FaultKind.MembershipChange))
            After(TimeSpan.FromSeconds(2), new Reconciliation(this).StartListed);
        if (!Plan.HasDamage || Plan.ChangesMembers)
        {
            Require(HealingMax, "leader", () => Leader() is not null);
            Settle();
        }

        if (!Recover())
        {
            Phase("stranded");
            Checker?.CheckHistory(canExpire: false);
            return;
        }

        RequireWrites();
        if (Plan.Faults.Contains(FaultKind.MembershipChange))
            ShrinkAndGrow();
        RestartAtLimit();
        RequireWrites();
        Finish();
    }

    /// <summary>Stops the clients of a healed cluster, and runs the last checks.</summary>
    public void Finish()
    {
        Load.Stop();
        Require(HealingMax, "end of all clients", () => Load.IsDone);
        Load.ThrowIfFailed();
        RunUntil(Now + LeasesMax.Ticks);
        RequireRest();
        long revision = _members.First(static member => member.IsWanted).Member!.Engine.Data.Store.CurrentRevision;
        RunUntil(Now + TimeSpan.TicksPerSecond * 3);
        Load.FinishWatches(revision);
        RequireEmptyAccounts();
        RequireRest();
        RequireEqualHashes();
        CheckArchive();
        RequireRest();
        Phase("end");
        FeatureChecker.Finish();
        Checker?.Finish([.. _members.Where(static member => member.IsRunning).Select(static member => member.Member!)]);
    }

    /// <summary>Whoever belongs to the cluster runs, whoever does not is down.</summary>
    private void Settle()
    {
        if (Plan.ChangesMembers)
            Require(HealingMax, "settled membership", Repeated(() => new Reconciliation(this).SettleAsync(Leader() ?? _members[0])));
        Require(HealingMax, "time at which all are up", () => _members.TrueForAll(static member => !member.IsWanted || member.IsRunning));
    }

    /// <summary>
    /// In a healthy cluster every membership change must succeed: shrinks to one voter and grows again.
    /// </summary>
    private void ShrinkAndGrow()
    {
        Phase("resizing");
        Resizing resizing = new(this, _seeds.Fork());
        foreach (int voters in new[] { 1, 2, 1, 2, 1, _schedule.Next(1, Plan.Members + 2) })
        {
            resizing.Voters = voters;
            Require(HealingMax, $"cluster of {voters}", Repeated(() => resizing.StepAsync(Leader() is { } leader && _schedule.Chance(0.5) ? leader : PickForClient(_schedule))));
        }
    }

    /// <summary>However long the log is by now and whoever votes: every member ends, in any way, and starts again from what it has.</summary>
    private void RestartAll()
    {
        Phase("restart");
        SimProcess?[] before = [.. _members.Select(static member => member.Process)];
        foreach (SimMember member in _members.Where(static member => member.IsRunning).ToArray())
        {
            member.Process!.OnEnd(() => FaultMix.StartLater(member));
            switch (_schedule.Next(3))
            {
                case 0:
                    member.CutPower();
                    break;
                case 1:
                    member.Kill();
                    break;
                default:
                    member.Stop();
                    break;
            }
        }

        Require(HealingMax, "time at which all have started again", () => _members.TrueForAll(member => !member.IsWanted || (member.IsRunning && member.Process != before[member.Index])));
        Require(HealingMax, "leader after the restart", () => Leader() is not null);
    }

    private void RequireWrites()
    {
        foreach (SimMember member in _members.Where(IsVoter).ToArray())
            RequireWrite(member);
    }

    /// <summary>True if the leader lists the member as a voter. A member that has just joined does not know that yet itself.</summary>
    private bool IsVoter(SimMember member) =>
        member.IsWanted && Leader() is { Member: { } leader } && !leader.Members.Any(listed => listed.IsLearner && member.Owns(listed.Id));

    /// <summary>A removal that was asked for before may take effect as late as now.</summary>
    private void RequireWrite(SimMember member)
    {
        Func<bool> written = Repeated(() => Load.WriteThroughAsync(member));
        Require(HealingMax, $"write through {member.Name}", () => !member.IsWanted || written());
    }

    /// <summary>A condition that clients' code tries to bring about, again and again with a pause between.</summary>
    private Func<bool> Repeated(Func<Task<bool>> attempt)
    {
        bool done = false;
        bool trying = false;
        async Task TryAsync()
        {
            trying = true;
            done = await attempt();
            if (!done)
                await Delay(TimeSpan.FromMilliseconds(100));
            trying = false;
        }

        return () =>
        {
            if (!done && !trying)
                Clients.Within(() => _ = TryAsync());
            return done && !trying;
        };
    }

    /// <summary>Members compact and hand over without any client, so the log may go on at any time.</summary>
    private void RequireRest() => Require(HealingMax, "time at which all have applied the same", AllAppliedTheSame);

    private bool AllAppliedTheSame()
    {
        ulong? applied = null;
        foreach (SimMember member in _members)
        {
            if (!member.IsWanted)
                continue;
            if (!member.IsRunning)
                return false;
            ulong own = member.Member!.Engine.State.AppliedIndex;
            if (own != member.Member.Engine.State.CommittedIndex || own != (applied ??= own))
                return false;
        }

        return true;
    }

    private void RequireEmptyAccounts()
    {
        // First the calls that are on their way arrive and end, then the connections close.
        long moment = TimeSpan.TicksPerSecond / 10;
        RunUntil(Now + moment);
        Load.Disconnect();
        RunUntil(Now + moment);
        Load.ThrowIfFailed();
        foreach (SimMember member in _members.Where(static member => member.IsRunning))
            AccountChecker.ClientsGone(member.Process!);
        if (_failure is not null)
            throw _failure;
    }

    private void RequireEqualHashes()
    {
        (uint Hash, long Compacted, long Revision)? first = null;
        foreach (SimMember member in _members.Where(static member => member.IsRunning))
        {
            var store = member.Member!.Engine.Data.Store;
            var result = store.HashKv(0);
            if (result.IsRefused)
                throw new SimulationFailedException($"{member.Name} refuses to hash: {result.Error.Message}");
            (uint Hash, long Compacted, long Revision) own = (result.Response.Hash, result.Response.CompactRevision, result.Response.Revision);
            if (own != (first ??= own))
                throw new SimulationFailedException($"{member.Name} has hash {own}, another member {first}");
            if (store.HashFromMemory(0).Response is var derived && derived != result.Response)
                throw new SimulationFailedException($"{member.Name} has hash {own} in its file, and {derived} in memory");
        }
    }

    private void CheckArchive()
    {
        if (Archive is null)
            return;
        Phase("archive");
        Archive.IsFaulty = false;
        ArchiveChecker archive = new(this, Archive.Random.Fork());
        RunUntil(Math.Max(Now, Archive.QuietAt) + 2 * ArchivePlan.Interval.Ticks);
        for (long end = Now + HealingMax.Ticks; Now < end && !archive.Gives(Model!.Keys.Revision);)
            RunUntil(Now + ArchivePlan.Interval.Ticks);
        Archive.CutPower();
        archive.Require(Model!.Keys.Revision, "after the faults");
        archive.RequireWhole();
        archive.Probe(4);
    }

    private void Require(TimeSpan timeout, string what, Func<bool> condition)
    {
        if (!RunUntil(Now + timeout.Ticks, condition))
            throw new SimulationFailedException($"there is no {what} after {timeout.TotalSeconds:F0} s");
    }
}
