using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;

namespace Tenet.App.Setup;

/// <summary>The flags of <c>init</c> that say where the cluster's data and key come from.</summary>
internal sealed class RestoreFlags(FlagSet flags)
{
    private readonly Flag<string> _keyFile = flags.Text("backup-key-file", "", "file with the key of the archive and of the CA, as it was kept (default: a new key)");
    private readonly Flag<string> _moment = flags.Text("restore", "", "make the cluster from the archive: latest, a time, a revision or a point");
    private readonly Flag<string> _from = flags.Text("restore-from", "", "with --restore: archive that is only read. --backup-url is then an empty archive for the new cluster, or none");
    private readonly Flag<string> _snapshot = flags.Text("snapshot", "", "make the cluster from this snapshot of etcd or Tenet");
    private readonly Flag<bool> _copy = flags.Switch("copy", false, "with --restore or --snapshot: make a second cluster with its own CA and key, for a drill or staging");
    private readonly Flag<bool> _assumeStopped = flags.Switch("assume-stopped", false, "with --restore: do not watch the archive for a cluster that still writes there");

    public SetupOrder Order => _copy.Value ? SetupOrder.Copy
        : _snapshot.IsGiven ? SetupOrder.Snapshot
        : _from.IsGiven ? SetupOrder.RestoreFrom
        : _moment.IsGiven ? SetupOrder.Restore
        : SetupOrder.Init;

    public string Moment => _moment.Value;

    public bool AssumesStopped => _assumeStopped.Value;

    /// <summary>The archive that is only read; null if there is none.</summary>
    public ArchiveObjects? Archive { get; private set; }

    public ArchiveKeys Keys => ArchiveKeys.Read(OsFileSystem.Instance, _keyFile.Value);

    /// <summary>The keys that the machine is to keep; null if none are given. A copy never keeps those of its original.</summary>
    public byte[]? KeysToKeep() => _copy.Value || Keys == ArchiveKeys.None ? null : File.ReadAllBytes(_keyFile.Value);

    public FileStream? OpenSnapshot() => _snapshot.IsGiven ? File.OpenRead(_snapshot.Value) : null;

    /// <exception cref="CommandException">The flags do not fit together.</exception>
    public void Read(SetupFlags setup)
    {
        Require(!_moment.IsGiven || !_snapshot.IsGiven, "give either --restore or --snapshot");

        // A script's unset variable must not found an empty cluster.
        Require(_moment is not { IsGiven: true, Value: "" } && _snapshot is not { IsGiven: true, Value: "" }, "--restore needs a moment such as latest, and --snapshot a file");
        Require(!_copy.Value || _moment.IsGiven || _snapshot.IsGiven, "--copy needs --snapshot or --restore");
        Require(!_from.IsGiven || _moment.IsGiven, "--restore-from needs --restore");
        string? url = _from.IsGiven ? _from.Value : _copy.Value && _moment.IsGiven ? setup.Take("backup-url") : null;
        try
        {
            Archive = url is null ? null : new ArchiveObjects(ArchiveUrl.Open(url, OsFileSystem.Instance), Keys);
        }
        catch (FormatException malformed)
        {
            Require(false, $"{(_from.IsGiven ? "--restore-from needs the archive to read" : "--copy --restore needs the archive to read as --backup-url")}: {malformed.Message}");
        }
    }

    private static void Require(bool holds, string problem)
    {
        if (!holds)
            throw new CommandException(ExitCode.BadArguments, problem);
    }
}
