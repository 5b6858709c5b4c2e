using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Foundation.Text;
using Tenet.Offline.Archives;
using Tenet.Offline.Snapshots;
using Tenet.Server;
using Tenet.Server.Startup;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Archives;

/// <summary>Makes the data directories of a new cluster from a random state of the archive, in the steps of <c>tenetutl backup restore</c>.</summary>
internal sealed class ClusterRestore
{
    /// <summary>More than a cluster of a story ever writes.</summary>
    private const long Bump = 20_000;

    private readonly SimArchive _archive;
    private readonly string _parent;
    private readonly ArchiveTarget _target;
    private readonly long _bump;
    private readonly long _segmentBytes;

    public ClusterRestore(SimArchive archive, ArchiveModel parent, WorldPlan plan, SeededRandom random)
    {
        (_archive, _parent, _segmentBytes) = (archive, parent.Cluster, plan.Settings.WalSegmentBytes);
        RestoreChecker restores = new(archive, archive.Objects, plan.StartsAt);
        ArchiveCatalog catalog = restores.Timelines.Choose(_parent).Catalog;
        ulong index = catalog.End.Index - (ulong)(random.Chance(0.3) ? 0 : random.Next((int)catalog.End.Index / 2));

        // The revision with which the parent began may be taken from its own parent.
        bool byRevision = random.Chance(0.5) && parent.RevisionAt(index) != parent.Origin?.Revision;
        _target = byRevision ? new ArchiveTarget(parent.RevisionAt(index), null) : new ArchiveTarget(null, null, index);
        RestoredState? state = restores.Restore(_parent, _target);
        if (state is null)
        {
            _target = new ArchiveTarget(null, null, catalog.End.Index);
            state = restores.Restore(_parent, _target) ?? throw Failure(restores.Refusal);
        }

        // A bump has to lead past all earlier ones.
        _bump = state.Revision > 1 && random.Chance(0.5) ? Bump * archive.Models.Count : 0;
        Model = parent.Restore(state.Index, plan.Members, _bump, plan.StartsAt);
    }

    /// <summary>The history with which the new cluster begins.</summary>
    public ArchiveModel Model { get; }

    /// <summary>The flags of a restore that match those of the machine's member.</summary>
    public static RestoreOptions OptionsOf(SimMember machine, string snapshot, long segmentBytes) => new()
    {
        Snapshot = snapshot,
        Name = machine.Name,
        DataDirectory = machine.Options.DataDirectory,
        InitialCluster = string.Join(',', machine.Options.InitialCluster.Select(static each => $"{each.Name}={each.PeerUrls[0]}")),
        InitialClusterToken = machine.Options.InitialClusterToken,
        AdvertisePeerUrls = machine.PeerUrl,
        SegmentBytes = segmentBytes,
    };

    public void Prepare(SimMember machine, long now)
    {
        MemberOptions member = machine.Options;
        ulong cluster = InitialMap.Of(member.InitialCluster, member.Name, member.InitialClusterToken).ClusterId;
        string database = Path.Combine(member.DataDirectory, SnapshotRestore.SourceDatabase);
        DurableDirectory.Create(machine.Disk, member.DataDirectory);
        using ArchiveReader reader = new(_archive.Objects, machine.Disk, _parent, NoLog.Instance, default);
        try
        {
            MomentResolver resolver = new(reader, database, Offline.Output.NoProgress.Instance);
            RestorePlan plan = new(reader, resolver, _target, HexId.Text(cluster), member.InitialCluster.Count, (ulong)_bump);
            ArchivePoint state = new Restorer(now).Build(reader.Objects, plan.Source.Catalog, _target, machine.Disk, database);
            RestoreOptions options = OptionsOf(machine, database, _segmentBytes) with
            {
                SkipHashCheck = true,
                RevisionBump = (ulong)_bump,
                Origin = plan.Confirm(state, SimClock.DateOf(now), NoLog.Instance),
            };
            new SnapshotRestore(machine.Disk, NoLog.Instance, Offline.Output.NoProgress.Instance).RunAsync(options).GetAwaiter().GetResult();
        }
        catch (Exception refusal) when (refusal is IOException or CommandException)
        {
            throw Failure(refusal.Message);
        }
    }

    private CheckFailedException Failure(string refusal) => new(new Violation(CheckerNames.Archive, $"no member can be restored to {RestoreChecker.Text(_target)}: {refusal}"));
}
