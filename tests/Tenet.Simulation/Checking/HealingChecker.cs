using Tenet.Foundation;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server.Healing;
using Tenet.Simulation.Faults;
using Tenet.Simulation.Worlds;
using Tenet.State.Backends;
using Tenet.State.Members;
using Tenet.Wal;

namespace Tenet.Simulation.Checking;

/// <summary>
/// Follows injuries until they are over, counts healings, and checks what a healing must never do: set the right value aside for a wrong one, or add
/// a member that the cluster has not permitted.
/// </summary>
internal sealed class HealingChecker(World world)
{
    /// <summary>An operator's request may be applied this long after it was made.</summary>
    private static readonly TimeSpan RequestMax = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan ReviewInterval = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<string, long> _addedAt = [];
    private readonly HashSet<ulong> _permitted = [];
    private ulong _index;

    public int Strikes { get; set; }

    /// <summary>True once a member was given a wrong value that passes its checksum.</summary>
    public bool HasMiswritten { get; set; }

    public int NewDatabases { get; private set; }

    public int Replacements { get; private set; }

    /// <summary>Healings of either kind that ended while the faults lasted.</summary>
    public int AmongFaults { get; private set; }

    /// <summary>Times that no automatic step was safe, and the operator did what the log said.</summary>
    public int ByHand { get; set; }

    /// <summary>True if the run has ended early, because only damaged databases or a learner have some of the writes.</summary>
    public bool IsStranded { get; set; }

    /// <summary>Looks at the machines from now on, a few times a second.</summary>
    public void Begin()
    {
        foreach (SimMember machine in world.Members.Where(static machine => machine.IsRunning))
            Review(machine);

        // A member whose disk was mounted after its replacement may not campaign, and so sends nothing that a peer could refuse.
        if (world.FaultMix.IsOver)
            world.Network.RefuseRemoved();
        world.After(ReviewInterval, Begin);
    }

    /// <summary>The operator asks for a member at this URL.</summary>
    public void OperatorAdds(string url) => _addedAt[url] = world.Now;

    /// <summary>A member has written a warning to its log.</summary>
    public void Said(SimProcess process, string message)
    {
        if (message.StartsWith("this member keeps its ID", StringComparison.Ordinal))
        {
            AmongFaults += world.FaultMix.IsOver ? 0 : 1;
            if (process.Member is null)
                world.Checker?.Forget(process.Machine.MemberId);
            if (!process.Machine.Injury.ToLog)
                Fail($"{process.Machine.Name} gave up its vote although its log is intact");
        }

        bool hasDatabase = message.StartsWith("this member has a new database", StringComparison.Ordinal);
        if (!hasDatabase && !message.StartsWith("the other members have replaced this one", StringComparison.Ordinal))
            return;
        if (hasDatabase)
            NewDatabases++;
        else
            Replacements++;
        AmongFaults += world.FaultMix.IsOver ? 0 : 1;
        process.HasHealed = true;
        if (!hasDatabase && !process.Machine.Injury.ToLog)
            Fail($"{process.Machine.Name} was replaced although its log is intact");
    }

    /// <summary>A member has finished its start.</summary>
    public void Opened(SimMember machine)
    {
        if (machine.Process!.HasHealed && !machine.Injury.IsMiswritten && Canary.IsWrongAt(machine.Member!) is true)
            Fail($"{machine.Name} has set the right value aside, and taken a wrong one");
    }

    /// <summary>A member applies an entry.</summary>
    public void Applying(in Entry entry)
    {
        if (entry.Index <= _index)
            return;
        _index = entry.Index;
        if (entry is not { Type: EntryType.ConfChange, Term: > 1 } || RaftCodec.ReadConfChange(entry.Data) is not { Context.IsEmpty: false } change)
            return;
        MemberContext context = MemberJson.ReadContext(change.Context, "an entry");
        if (change.Type == ConfChangeType.RemoveNode)
            _permitted.Add(context.Member.Id);
        else if (!context.IsPromote && !_permitted.Contains(change.NodeId) && !IsOperators(context.Member.PeerUrls[0]))
            Fail($"entry {entry.Index} adds a member at {context.Member.PeerUrls[0]}, which neither the operator nor a replacement permits");
    }

    private bool IsOperators(string url) => _addedAt.TryGetValue(url, out long at) && world.Now - at < RequestMax.Ticks;

    private static void Review(SimMember machine)
    {
        Injury injury = machine.Injury;
        injury.IsMiswritten = Canary.IsWrongAt(machine.Member!) ?? injury.IsMiswritten;
        if (!machine.IsServing)
            return;
        if (injury.Serving.Id != machine.MemberId)
            injury.Serving = (machine.MemberId, machine.Process!.World.Now);
        if (!(injury.ToLog || injury.ToDatabase || machine.Process!.HasHealed) || !IsSound(machine))
            return;
        machine.Process!.HasHealed = false;
        injury.ToDatabase = false;
        injury.ToLog &= injury.Unmounted is not null || machine.Process.Life < injury.FirstLifeAfter;

        // Otherwise the limit of three copies in an hour would end the healing.
        machine.WithoutFaults(disk => new DamagedCopies(machine.Options, machine.Member!.Engine.Environment).Names.ToList()
            .ForEach(name => disk.DeleteDirectory($"{machine.Options.DataDirectory}/{name}")));
        machine.WithoutFaults(_ => new LogDirectory(machine.Disks, machine.Options.EffectiveWalDirectory).Damaged.ToList().ForEach(static log => log.Delete()));
    }

    private static bool IsSound(SimMember machine)
    {
        try
        {
            using BackendImage image = machine.Member!.Engine.Data.Backend.OpenImage();
            image.Verify();
            return machine.Member.Engine.Healing is { Database.Damage: null, Note: null, Step.State: Server.HealingState.Healthy };
        }
        catch (CorruptionException)
        {
            return false;
        }
    }

    private void Fail(string message) => world.Fail(new Violation(CheckerNames.Healing, message));
}
