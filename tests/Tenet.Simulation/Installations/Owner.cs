using Tenet.Foundation.Randomness;
using Tenet.Foundation.Text;
using Tenet.Offline.Plans;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Plans;
using Tenet.Simulation.BadDays;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;
using SnapshotRequest = Tenet.Offline.Plans.SnapshotRequest;

namespace Tenet.Simulation.Installations;

/// <summary>
/// The person who changes an installation and loses its disks. The cluster must then reach its plan by itself, unless docs/spec/founding.md calls for a person.
/// </summary>
internal sealed class Owner(Installation site, SeededRandom random)
{
    private const int WaitSeconds = 25;
    private const int SecondsMax = 150;

    private readonly ControlPlane _plane = site.Plane;
    private readonly Ledger _ledger = site.Ledger;
    private Episode _episode = new(0);

    /// <summary>The writes that every member and both backups had when the cluster was last as planned.</summary>
    private int[] _saved = [];
    private ulong _savedCluster;

    /// <summary>What was done so far.</summary>
    public List<string> Steps { get; } = [];

    public void Tell(string what)
    {
        Steps.Add($"{site.World.Time} {what}");
        site.World.Trace.Add(site.World.Now, TraceKind.Phase, "", 0, 0, what);
    }

    public void BeginTroubles()
    {
        Tell("faults begin");
        _episode.HadFaults = true;
        site.Troubles.Begin();
    }

    public void Resize(int size)
    {
        Tell($"the size is {size}");
        _episode.Sizes.Add(size);
        site.Resize(size);
    }

    public void ChangeUsers()
    {
        Tell("the users change");
        PlannedUser Draw(int number) => new($"u{number}", random.Chance(0.5) ? null : $"p{random.Next(2)}", [new($"/{random.Next(2)}/", Reads: true, Writes: true)]);
        _plane.Users = [.. Enumerable.Range(1, 3).Where(_ => random.Chance(0.5)).Select(Draw)];
    }

    public void LoseDisks(params IEnumerable<SimMember> machines)
    {
        foreach (SimMember machine in machines)
        {
            Tell($"{machine.Name} loses its disk");
            Installation.Wipe(machine);
            CountLoss(machine);
        }
    }

    /// <summary>The namespace is deleted. Only the archive still tells of the cluster.</summary>
    public void LoseAllButArchive()
    {
        LoseDisks(site.World.Members);
        Tell("the mark is lost");
        _plane.Mark = null;
    }

    public void RemoveByHand(SimMember machine)
    {
        Tell($"{machine.Name} is removed by hand");

        // The log of a removed ID is of no use, so the healing may put the member into a place that was added for it.
        machine.Injury.ToLog = true;
        CountLoss(machine);
        site.Await(() => _ledger.CallAsync<MemberRemoveResponse>(site.World.PickForClient(random), new MemberRemoveRequest { ID = machine.MemberId }));
    }

    public void AddByHand(SimMember machine, bool isLearner)
    {
        Tell($"{machine.Name} is added by hand as a {(isLearner ? "learner" : "voter")}");
        site.Await(() => _ledger.CallAsync<MemberAddResponse>(site.World.PickForClient(random), new MemberAddRequest { PeerURLs = { machine.PeerUrl }, IsLearner = isLearner }));
    }

    /// <summary>Ends the faults, waits for the plan, and takes backups.</summary>
    public void Settle()
    {
        bool hadFaults = site.Troubles.AreOn;
        site.Troubles.End();
        if (_episode.MayStrandVoters && _plane.Size < _episode.Sizes.Max() && !Reaches(WaitSeconds) && !site.Await(() => _ledger.WriteAsync(site.World.Members[0])))
        {
            Tell("the shrinking is taken back");
            Resize(_episode.Sizes.Max());
        }

        if (_episode.HasLostMajority && !Reaches(WaitSeconds) && !TryForce())
            Replace(hadFaults);
        Require(Reaches(SecondsMax), "the cluster does not reach its plan");
        Tell("all is as planned");
        Save();
        _episode = new Episode(_plane.Size);
    }

    private void CountLoss(SimMember machine)
    {
        _episode.Lost.Add(machine.Index);
        if (_episode.HasLostMajority)
            _ledger.KeepOnly(_saved);
    }

    private bool Reaches(int seconds) => site.Within(seconds, () =>
    {
        // No member sets aside the data of another cluster, unless that data says that its ID was removed.
        foreach (SimMember machine in site.Planned.Where(machine => machine.Member is { } member && _ledger.Clusters.SkipLast(1).Contains(member.Engine.Local.ClusterId)))
        {
            Tell($"{machine.Name} has an earlier cluster, and its volume is deleted");
            Installation.Wipe(machine);
        }

        return site.IsAsPlanned();
    });

    /// <summary>Does what the log of a member says whose majority is lost. The members that wait must then join by themselves.</summary>
    private bool TryForce()
    {
        if (site.World.Members.Take(_episode.Sizes.Min()).FirstOrDefault(machine => !_episode.Lost.Contains(machine.Index)) is not { } survivor || random.Chance(0.3))
            return false;
        Tell($"{survivor.Name} is started with --force-new-cluster");
        foreach (SimMember other in site.World.Members.Where(machine => machine != survivor && machine.IsRunning))
            Installation.Wipe(other);
        survivor.Kill();
        survivor.Options = survivor.Options with { ForceNewCluster = true };
        survivor.Start();
        survivor.Options = survivor.Options with { ForceNewCluster = false };
        return true;
    }

    /// <summary>Deletes the volumes, and asks for a restore or an empty cluster. A request stays in the plan afterwards.</summary>
    private void Replace(bool withFaults)
    {
        foreach (SimMember machine in site.World.Members.Take(_episode.Sizes.Max()))
            Installation.Wipe(machine);
        ulong lost = _plane.Mark?.ClusterId ?? _savedCluster;
        if (_plane.Snapshot is null || random.Chance(0.1))
            BeginAnew();
        else if (_plane.Archive is not null && (_plane.Mark is null || random.Chance(0.7)))
            _plane.Restore = new ArchiveRequest("", lost);
        else
            _plane.Restore = new SnapshotRequest(ControlPlane.SnapshotPath, RevisionBump: 1_000, lost);
        Tell($"the owner asks for {_plane.Restore?.GetType().Name ?? "an empty cluster"}");
        _ledger.PermitCluster(_saved);
        if (withFaults)
            Disturb();
    }

    private void BeginAnew()
    {
        (_plane.Mark, _plane.Restore, _saved) = (null, null, []);
        if (_plane.Archive is not null)
            _plane.UseEmptyArchive();
    }

    /// <summary>A restore that is withdrawn half way must not turn into an empty cluster.</summary>
    private void Disturb()
    {
        RestoreRequest? request = _plane.Restore;
        BeginTroubles();
        site.Pass(15 * random.NextDouble());
        site.Troubles.End();
        if (request is null || random.Chance(0.6))
            return;
        Tell("the request is withdrawn for a while");
        _plane.Restore = null;
        site.Pass(8);
        _plane.Restore = request;
    }

    private void Save()
    {
        SimMember first = site.World.Members[0];
        (_saved, _savedCluster) = (_ledger.Promised, _ledger.Clusters[^1]);
        Require(site.Within(SecondsMax, () => site.Planned.All(machine => site.Await(() => _ledger.ReadAsync(machine)))), "a member answers no read");
        long revision = Site.RevisionOf(first);
        Require(site.Within(SecondsMax, () => (_plane.Snapshot = site.Await(() => _ledger.SnapshotAsync(first))) is not null), "there is no snapshot");
        Require(_plane.Archive is null || site.Within(SecondsMax, () => _plane.HasArchived(HexId.Text(_savedCluster), revision)), "the cluster is not archived");
    }

    private void Require(bool holds, string problem)
    {
        if (!holds)
            throw new CheckFailedException(new Violation(CheckerNames.Recovery, $"{problem}:\n{site}"));
    }

    /// <summary>What has happened since the cluster was as planned, with that size. It decides whether a person may be needed.</summary>
    private sealed class Episode(int size)
    {
        public List<int> Sizes { get; } = [size];

        /// <summary>The machines that have lost their disk or their ID.</summary>
        public HashSet<int> Lost { get; } = [];

        public bool HadFaults { get; set; }

        public bool HasLostMajority => Lost.Count > 0 && 2 * Lost.Count >= Sizes.Min();

        /// <summary>Surplus voters may have stopped before they were removed.</summary>
        public bool MayStrandVoters => HadFaults || Lost.Count > 0 || Sizes.Count > 2;
    }
}
