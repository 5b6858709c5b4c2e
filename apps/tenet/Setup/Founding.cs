using System.Security.Cryptography;
using System.Text;
using Tenet.App.Machines;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Foundation.Text;
using Tenet.Offline.Plans;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Features.Pki;
using Tenet.Server.Plans;
using Tenet.Server.Startup;
using Tenet.State.Backends;
using Tenet.State.Members;

namespace Tenet.App.Setup;

/// <summary>The steps that make a cluster of one machine. They write only into the stage and the archive.</summary>
/// <param name="installation">The machine.</param>
/// <param name="source">Says where the data comes from.</param>
/// <param name="archive">The new cluster's archive; null if it has none.</param>
/// <param name="log">Shows the progress.</param>
/// <param name="cancellation">Ends the steps.</param>
internal sealed class Founding(Installation installation, RestoreFlags source, ArchiveHandover? archive, ILog log, CancellationToken cancellation)
{
    private const int KeyBytes = 32;

    /// <summary>The mode is the default. It is written because etcd needs it in a file. etcd and older versions have no upkeep, and follow the retention.</summary>
    private static readonly Dictionary<string, string> FirstSettings = new()
    {
        ["auto-compaction-mode"] = "periodic",
        ["auto-compaction-retention"] = "24h",
        ["upkeep"] = "auto",
        ["client-cert-gateway-identity"] = "true",

        // A standby keeps its place as a learner, and the second voter needs another. All members must have the same limit from their first entry on.
        ["max-learners"] = "8",
    };

    private readonly MemberEnvironment _environment =
        new() { Files = OsFileSystem.Instance, Log = log, Random = new SeededRandom(0), Archive = installation.Machine.Options.Archive, StartCancellation = cancellation };

    private MemberOptions _alone = null!;
    private FoundingMark _mark = null!;

    /// <summary>The cluster of an earlier run of this command, which was switched to but has never served; otherwise 0.</summary>
    private ulong _attempt;

    /// <summary>The archive that is restored.</summary>
    private ArchiveHandover? _read;

    /// <summary>The newest record of the cluster that is replaced.</summary>
    private ClusterRecord? _earlier;

    /// <summary>What the operator must know of the new cluster, a line each.</summary>
    public List<string> Remarks { get; } = [];

    private Machine Staged => installation.Staged;

    private bool IsCopy => source.Order == SetupOrder.Copy;

    /// <summary>Gives the cluster its ID and its keys.</summary>
    public void Name(byte[]? keys)
    {
        FoundingFiles files = new(Staged.Options.Member, _environment);
        _alone = files.Alone(files.Begin());
        _mark = new(ClusterFounding.FromOptions(_alone)!.ClusterId, _alone.InitialClusterToken + (source.Order == SetupOrder.Init ? "" : FoundingFiles.RestoreSuffix));
        PkiDirectory stored = installation.Machine.Files;
        _attempt = stored.Text(MachineLayout.Mark)?.Contains(_alone.InitialClusterToken, StringComparison.Ordinal) == true ? stored.Mark!.ClusterId : 0;
        keys ??= IsCopy ? null : Staged.Files.Read(MachineLayout.ArchiveKeys);
        installation.StageKeys(keys ?? Encoding.ASCII.GetBytes(Convert.ToBase64String(SecureRandom.Bytes(KeyBytes)) + "\n"));
    }

    /// <summary>Makes the data from the snapshot or the archive.</summary>
    public async Task RestoreAsync(FileStream? snapshot)
    {
        if (snapshot is not null)
        {
            // The service's user makes the data, and may not open root's snapshot.
            string given = Path.Combine(_alone.DataDirectory, $"{DataFiles.RestoreSource}.given");
            await using DurableFile copy = new(OsFileSystem.Instance, given);
            await snapshot.CopyToAsync(copy, cancellation);
            copy.Finish();
            await new SnapshotRequest(given, RevisionBump: null, Replaces: 0).BuildAsync(_alone, _environment);
            _earlier = IsCopy ? null : await ReplacedAsync(null);
            return;
        }

        _read = source.Archive is { } other ? ArchiveHandover.Read(other.Store, log, cancellation) : archive;
        ArchiveRequest request = new(source.Moment, Replaces: 0) { Source = IsCopy || source.Archive is null ? source.Archive : new(source.Archive.Store, Staged.Files.Keys) };
        try
        {
            await request.BuildAsync(_alone, _environment);
        }
        catch (NoSuchStateException missing)
        {
            throw new Refusal.NoSuchState(missing.Message).ToException();
        }

        if (IsCopy)
            return;
        TimelineOrigin origin = ArchiveRequest.OriginIn(_alone, _environment);
        Remarks.Add($"Restored {origin.Fork}, without any later write. The cluster goes on at revision {origin.Fork.Revision + (long)origin.RevisionBump}.");
        _earlier = await ReplacedAsync(request);
    }

    /// <summary>Makes the settings, the record, the certificates and the mark.</summary>
    public void Certify()
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        ClusterRecord? original = IsCopy ? RecordIn(_alone.BackendPath) : null;
        Inherit(_earlier ?? original);
        if (_earlier?.Machines.Any(machine => machine.HasKey(Staged.Identity().Key)) == false)
            DropKeys();
        RecordedCa ca = _earlier?.Ca ?? ClusterCa.Create(Staged.Files.Keys, null, now);
        RecordedSuccession succession = new()
        {
            ClusterId = _mark.ClusterId,
            TimeMillis = now.ToUnixTimeMilliseconds(),
            ReplacedClusterId = Staged.Files.Mark is { } former && former.ClusterId != _mark.ClusterId ? former.ClusterId : 0,
            ContinuesArchive = source.Order == SetupOrder.Restore,
        };
        ClusterRecord record = _earlier is null
            ? new() { Version = ClusterRecordStore.FormatVersion, Revision = 1, Ca = ca, Machines = { Staged.Entry(ca) }, Quotas = { original?.Quotas ?? [] } }
            : Successions.After(_earlier, Staged.Entry(ca), succession);
        record.Tokens.Add(JoinToken.Create(Staged.Files.Keys, now + JoinToken.DefaultLifetime));
        try
        {
            Staged.Certificates.Renew(record, now);
        }
        catch (CryptographicException failure) when (_earlier is not null)
        {
            throw new Refusal.CaCannotSign(failure.Message).ToException();
        }

        if (IsCopy)
            CopiedData.Detach(record, _alone, _environment);
        Staged.Files.Store(record);
        Staged.Files.Store(_mark);
    }

    /// <summary>The last step that can refuse, because a bucket may not allow a reservation to be taken back.</summary>
    /// <param name="takesArchive">True to get past the reservations of other commands.</param>
    public async Task ClaimArchiveAsync(bool takesArchive)
    {
        bool IsPassed(string cluster) => cluster != HexId.Text(_mark.ClusterId) && (takesArchive || cluster == HexId.Text(_attempt));
        await (archive?.ReserveAsync(_mark.ClusterId, IsPassed, cancellation) ?? Task.CompletedTask);
        if (_read is not null && !IsCopy && !source.AssumesStopped)
            await _read.RequireNoWriterAsync(Predecessor.LongestInterval(_earlier) ?? _alone.ArchiveInterval, onlyReads: _read != archive, cancellation);
        else if (source.Order == SetupOrder.Restore)
            archive!.PutBack();
        archive?.Release(IsPassed);
    }

    /// <summary>Takes back the reservation of this run, or of one that was killed before its switch.</summary>
    public void ReleaseArchive()
    {
        if (_attempt != _mark.ClusterId)
            archive?.Release(cluster => cluster == HexId.Text(_mark.ClusterId));
    }

    private static ClusterRecord? RecordIn(string path)
    {
        using Backend database = Backend.Open(OsFileSystem.Instance, path, new BackendOptions { ReadOnly = true });
        return new ClusterRecordStore(database).Current;
    }

    /// <summary>The keys of a machine that the record does not have may be revoked, and must not count again as the founder's.</summary>
    private void DropKeys()
    {
        foreach (string name in (string[])[MachineLayout.RootKey, MachineLayout.RootCertificate, MachineLayout.PeerCertificate, MachineLayout.ServerCertificate, MachineLayout.MemberKey])
        {
            File.Delete(Staged.Files[PkiDirectory.Staged(name)]);
            File.Delete(Staged.Files[name]);
        }
    }

    /// <summary>An archive is never inherited. Only the one that the command began with has been checked.</summary>
    private void Inherit(ClusterRecord? record)
    {
        IDictionary<string, string> settings = record?.Machines.FirstOrDefault(static machine => machine.AwaitedUntil == 0)?.Settings ?? (IDictionary<string, string>)FirstSettings;
        bool IsTaken(string name) => IsCopy ? SharedSettings.FitsCopy(name) : name != "backup-url";
        installation.Draft(settings.Where(setting => IsTaken(setting.Key)));
        string left = string.Join(", ", SharedSettings.Known(settings).Select(static setting => setting.Key).Where(name => !IsTaken(name)).Order(StringComparer.Ordinal));
        if (IsCopy)
            Remarks.Add("This is a copy with its own CA and key. Its users need new files: 'tenetctl user issue'.");
        if (left.Length > 0 && (IsCopy || archive is null))
            Remarks.Add($"These settings of the original were left out: {left}.");
        if (source.Order == SetupOrder.RestoreFrom)
            Remarks.Add($"This cluster does not continue the archive that was read. {(archive is null ? "It has no continuous backup." : "Its backup begins anew.")}");
    }

    /// <summary>The newest record counts, so that a restore brings back no retired CA and no revoked certificate.</summary>
    private async Task<ClusterRecord?> ReplacedAsync(ArchiveRequest? request)
    {
        ClusterRecord? restored = RecordIn(_alone.BackendPath);
        ClusterRecord? archived = request is null ? null : LatestIn(request, restored);
        ClusterRecord? own = Predecessor.Without(Staged.Files.Record, [_mark.ClusterId, _attempt]);

        // What an earlier drill has left here may have a higher revision, and still know less.
        bool isStranger = archived?.Ca is not null && _attempt == 0 && _read!.Seen.Find(HexId.Text(Staged.Files.Mark?.ClusterId ?? 0)) is null;
        ClusterRecord? newest = ClusterRecordStore.Newer(ClusterRecordStore.Newer(restored, archived), isStranger ? null : own);
        await Predecessor.RequireStoppedAsync(Staged, newest, cancellation);
        if (archived is null && newest?.Ca is not null && (own is null || _attempt != 0 || own.Revision < newest.Revision))
            Remarks.Add("The CA and the certificates are those of the backup's moment. Repeat each later 'tenetctl user revoke', 'ca rotate' and 'ca retire'.");
        if (archived is not null && _read!.Seen.Newest() is null)
            Remarks.Add("The archive has several clusters. The CA and the revocations are the last ones of the restored cluster: repeat those that were made in another.");
        return newest is null ? null : AbsentUsers.WithLaterUsers(newest, restored);
    }

    /// <returns>Null if the archive's end cannot be read, which may be why an earlier moment is restored.</returns>
    private ClusterRecord? LatestIn(ArchiveRequest request, ClusterRecord? restored)
    {
        try
        {
            return request.IsLatest ? restored : RecordIn(request.BuildLatest(_alone, _environment));
        }
        catch (IOException failure)
        {
            log.Warn($"cannot read the newest CA and revocations from the archive: {failure.Message}");
            return null;
        }
    }
}
