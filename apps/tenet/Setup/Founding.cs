using Tenet.App.Machines;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Offline.Plans;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Features.Pki;
using Tenet.Server.Plans;
using Tenet.Server.Startup;
using Tenet.State.Backends;
using Tenet.State.Members;

namespace Tenet.App.Setup;

/// <summary>What <c>tenet init</c> does on an empty machine. The member's own decision says whether a cluster may be founded or restored; this is its plan.</summary>
internal sealed class Founding(Installation installation, RestoreRequest? restore, ILog log) : IPlanSource
{
    /// <summary>The mode is the default. It is written because etcd needs it in a file. etcd and older versions have no upkeep, and follow the retention.</summary>
    private static readonly Dictionary<string, string> FirstSettings = new()
    {
        ["auto-compaction-mode"] = "periodic",
        ["auto-compaction-retention"] = "24h",
        ["upkeep"] = "auto",
        ["client-cert-gateway-identity"] = "true",
    };

    private MemberEnvironment _environment = null!;
    private ArchiveHandover? _archive;

    /// <summary>True if the operator knows that nobody writes to the archive.</summary>
    public bool AssumesStopped { get; init; }

    /// <summary>What the operator must know of the new cluster, a line each.</summary>
    public List<string> Remarks { get; } = [];

    public bool RequiresAuthentication => true;

    public string AdviceAfterLoss => restore is not null
        ? "A snapshot needs an empty archive. To restore from this one, give --restore=latest instead"
        : "If it runs, use 'tenet join'. If it is lost, add --restore=latest and --backup-key-file, and for a drill also --copy. "
            + $"For a new cluster, give an empty archive, and move {Path.GetDirectoryName(installation.ConfigurationPath)} away";

    private Machine Machine => installation.Machine;

    private MemberOptions Staged => installation.Member with { DataDirectory = Path.Combine(installation.Member.DataDirectory, DataFiles.Staging) };

    /// <exception cref="IOException">No cluster may be founded, or the restore has failed.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        _environment = new() { Files = OsFileSystem.Instance, Log = log, Random = new SeededRandom(0), Archive = Machine.Options.Archive, StartCancellation = cancellation };
        if (Machine.Options.Archive is { } store)
            _archive = new ArchiveHandover(new ArchiveObjects(store), Timelines.Read(new ArchiveObjects(store), cancellation), log);
        Placement found = await new PlannedStart(installation.Member, _environment, this).TryAsync(new FoundingFiles(installation.Member, _environment).HasDatabase, removedId: 0);
        if (found is Placement.Wait wait)
            throw new IOException(wait.Reason);
        if (restore is ArchiveRequest)
            RemarkOnRestoredState();
    }

    public Task<ClusterPlan> ReadAsync(CancellationToken cancellation) =>
        Task.FromResult(new ClusterPlan([new(installation.Member.Name, installation.Member.AdvertisePeerUrls[0])]) { Restore = restore });

    /// <summary>A restore on the command line is never an old request, so no mark stands against it.</summary>
    public Task<FoundingMark?> ReadMarkAsync(CancellationToken cancellation) => Task.FromResult(restore is null ? Machine.Files.Mark : null);

    /// <summary>Comes before the data is in place. So the record and the certificates are made here, and a refusal leaves no data.</summary>
    public async Task WriteMarkAsync(FoundingMark mark, CancellationToken cancellation)
    {
        FoundingMark? attempt = Machine.Files.Mark is { } stored && stored.Token == mark.Token ? stored : null;
        ClusterRecord? earlier = restore is null or CopyRequest ? null : await ReplacedAsync(mark, attempt, cancellation);
        if (attempt is not null && attempt.ClusterId != mark.ClusterId)
            _archive?.Release(attempt.ClusterId);
        try
        {
            await (_archive?.ReserveAsync(mark.ClusterId, cancellation) ?? Task.CompletedTask);
            if (restore is { IsFromArchive: true } && !AssumesStopped)
                await _archive!.RequireNoWriterAsync(Predecessor.LongestInterval(earlier) ?? installation.Member.ArchiveInterval, cancellation);
            Store(mark, earlier);
        }
        catch
        {
            _archive?.Release(mark.ClusterId);
            throw;
        }
    }

    private void RemarkOnRestoredState()
    {
        string path = Path.Combine(installation.Member.MemberDirectory, TimelineOrigin.FileName);
        if (WholeFile.ReadOrEmpty(_environment.Files, path) is not { Length: > 0 } text)
            return;
        TimelineOrigin origin = TimelineOrigin.Parse(text, path);
        Remarks.Insert(0, $"Restored {origin.Fork}, without any later write. The cluster goes on at revision {origin.Fork.Revision + (long)origin.RevisionBump}.");
    }

    private static ClusterRecord? RecordIn(string path)
    {
        using Backend database = Backend.Open(OsFileSystem.Instance, path, new BackendOptions { ReadOnly = true });
        return new ClusterRecordStore(database).Current;
    }

    private void Store(FoundingMark mark, ClusterRecord? earlier)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        ClusterRecord? original = restore is CopyRequest ? RecordIn(Staged.BackendPath) : null;
        Inherit(earlier ?? original);
        if (earlier?.Machines.Any(machine => machine.HasKey(Machine.Identity().Key)) == false)
            DropKeys();
        RecordedCa ca = earlier?.Ca ?? ClusterCa.Create(Machine.Files.Keys, null, now);
        RecordedSuccession succession = new()
        {
            ClusterId = mark.ClusterId,
            TimeMillis = now.ToUnixTimeMilliseconds(),
            ReplacedClusterId = Machine.Files.Mark is { } former && former.ClusterId != mark.ClusterId ? former.ClusterId : 0,
            ContinuesArchive = restore is { IsFromArchive: true },
        };
        ClusterRecord record = earlier is null
            ? new() { Version = ClusterRecordStore.FormatVersion, Revision = 1, Machines = { Machine.Entry(ca) }, Quotas = { original?.Quotas ?? [] } }
            : Successions.After(earlier, Machine.Entry(ca), succession);
        record.Ca = ca;
        record.Tokens.Add(JoinToken.Create(Machine.Files.Keys, now + JoinToken.DefaultLifetime));
        Machine.Certificates.Renew(record, now);
        if (restore is CopyRequest)
            CopyRequest.Store(record, Staged.BackendPath, _environment);
        Machine.Files.Store(record);
        Machine.Files.Store(mark);
    }

    /// <summary>The keys of a machine that the record does not have may be revoked, and must not count again as the founder's.</summary>
    private void DropKeys()
    {
        foreach (string name in (string[])[MachineLayout.RootKey, MachineLayout.RootCertificate, MachineLayout.PeerCertificate, MachineLayout.ServerCertificate, MachineLayout.MemberKey])
        {
            File.Delete(Machine.Files[PkiDirectory.Staged(name)]);
            File.Delete(Machine.Files[name]);
        }
    }

    /// <summary>An archive is never inherited. Only the one that the command began with has been checked.</summary>
    private void Inherit(ClusterRecord? record)
    {
        IDictionary<string, string> settings = record?.Machines.FirstOrDefault(static machine => machine.AwaitedUntil == 0)?.Settings ?? (IDictionary<string, string>)FirstSettings;
        bool IsTaken(string name) => restore is CopyRequest ? SharedSettings.FitsCopy(name) : name != "backup-url";
        installation.Draft(settings.Where(setting => IsTaken(setting.Key)));
        string left = string.Join(", ", SharedSettings.Known(settings).Select(static setting => setting.Key).Where(name => !IsTaken(name)).Order(StringComparer.Ordinal));
        if (restore is CopyRequest)
            Remarks.Add("This is a copy with its own CA and key. Its users need new files: 'tenetctl user issue'.");
        if (left.Length > 0 && (restore is CopyRequest || _archive is null))
            Remarks.Add($"These settings of the original were left out: {left}.");
    }

    /// <summary>The newest record counts, so that a restore brings back no retired CA and no revoked certificate.</summary>
    private async Task<ClusterRecord?> ReplacedAsync(FoundingMark mark, FoundingMark? attempt, CancellationToken cancellation)
    {
        ClusterRecord? restored = RecordIn(Staged.BackendPath);
        ClusterRecord? archived = restore is ArchiveRequest request ? LatestIn(request, restored) : null;
        ClusterRecord? own = Predecessor.Without(Machine.Files.Record, [mark.ClusterId, attempt?.ClusterId]);

        // What an earlier drill has left here may have a higher revision, and still know less.
        bool isStranger = archived?.Ca is not null && attempt is null && !_archive!.Has(Machine.Files.Mark?.ClusterId ?? 0);
        ClusterRecord? newest = ClusterRecordStore.Newer(ClusterRecordStore.Newer(restored, archived), isStranger ? null : own);
        await Predecessor.RequireStoppedAsync(Machine, newest, cancellation);
        if (archived is null && newest?.Ca is not null && (own is null || attempt is not null || own.Revision < newest.Revision))
            Remarks.Add("The CA and the certificates are those of the backup's moment. Repeat each later 'tenetctl user revoke', 'ca rotate' and 'ca retire'.");
        if (archived is not null && _archive!.IsAmbiguous)
            Remarks.Add("The archive has several clusters. The CA and the revocations are the last ones of the restored cluster: repeat those that were made in another.");
        return newest;
    }

    /// <returns>Null if the archive's end cannot be read, which may be why an earlier moment is restored.</returns>
    private ClusterRecord? LatestIn(ArchiveRequest request, ClusterRecord? restored)
    {
        try
        {
            return request.IsLatest ? restored : RecordIn(request.BuildLatest(Staged, _environment));
        }
        catch (IOException failure)
        {
            log.Warn($"cannot read the newest CA and revocations from the archive: {failure.Message}");
            return null;
        }
    }
}
