using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Offline.Plans;
using Tenet.Server.Plans;

namespace Tenet.App.Setup;

/// <summary>The flags of <c>init</c> that say where the cluster's data and key come from.</summary>
internal sealed class RestoreFlags(FlagSet flags)
{
    /// <summary>etcd's advice: clients may have seen revisions that a snapshot does not have.</summary>
    private const ulong SnapshotBump = 1_000_000_000;

    private readonly Flag<string> _keyFile = flags.Text("backup-key-file", "", "file with the key of the archive and of the CA, as it was kept (default: a new key)");
    private readonly Flag<string> _moment = flags.Text("restore", "", "make the cluster from the archive: latest, a time, a revision or a point");
    private readonly Flag<string> _snapshot = flags.Text("snapshot", "", "make the cluster from this snapshot of etcd or Tenet");
    private readonly Flag<bool> _copy = flags.Switch("copy", false, "with --restore or --snapshot: make a second cluster with its own CA and key, for a drill or staging");
    private readonly Flag<bool> _assumeStopped = flags.Switch("assume-stopped", false, "with --restore: do not watch the archive for a cluster that still writes there");

    public bool IsCopy => _copy.Value;

    public bool AssumesStopped => _assumeStopped.Value;

    public ArchiveKeys Keys => ArchiveKeys.Read(OsFileSystem.Instance, _keyFile.Value);

    /// <summary>The keys that the machine is to keep; null if none are given. A copy never keeps those of its original.</summary>
    public byte[]? KeysToKeep() => IsCopy || Keys == ArchiveKeys.None ? null : File.ReadAllBytes(_keyFile.Value);

    /// <returns>Null for an empty cluster.</returns>
    public RestoreRequest? Request(SetupFlags setup)
    {
        if (_moment.IsGiven && _snapshot.IsGiven)
            throw new CommandException(ExitCode.BadArguments, "give either --restore or --snapshot");

        // A script's unset variable must not found an empty cluster.
        if (_moment is { IsGiven: true, Value: "" } || _snapshot is { IsGiven: true, Value: "" })
            throw new CommandException(ExitCode.BadArguments, "--restore needs a moment such as latest, and --snapshot a file");
        if (_snapshot.IsGiven)
            return new SnapshotRequest(_snapshot.Value, SnapshotBump, Replaces: 0);
        if (_moment.IsGiven)
            return new ArchiveRequest(_moment.Value, Replaces: 0) { Source = IsCopy ? Source(setup.Take("backup-url")) : null };
        return IsCopy ? throw new CommandException(ExitCode.BadArguments, "--copy needs --snapshot or --restore") : null;
    }

    private ArchiveObjects Source(string url)
    {
        try
        {
            return new ArchiveObjects(ArchiveUrl.Open(url, OsFileSystem.Instance), Keys);
        }
        catch (FormatException malformed)
        {
            throw new CommandException(ExitCode.BadArguments, $"--copy --restore needs the archive to read as --backup-url: {malformed.Message}");
        }
    }
}
