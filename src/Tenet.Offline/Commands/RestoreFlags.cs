using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Offline.Output;
using Tenet.Offline.Snapshots;
using Tenet.Server;
using Tenet.Server.Startup;

namespace Tenet.Offline.Commands;

/// <summary>The flags of a command that creates the data directory of a new cluster, and the end of such a command (docs/spec/api.md, 10.3).</summary>
internal sealed class RestoreFlags
{
    private const string DefaultName = "default";
    private const string DefaultPeerUrl = "http://localhost:2380";
    private const ulong DefaultMapBytes = 10UL << 30;

    private readonly Flag<string> _dataDirectory;
    private readonly Flag<string> _walDirectory;
    private readonly Flag<string> _cluster;
    private readonly Flag<string> _token;
    private readonly Flag<string> _peerUrls;
    private readonly Flag<string> _name;
    private readonly Flag<ulong> _mapBytes;
    private readonly Flag<ulong> _bump;
    private readonly Flag<bool> _markCompacted;

    /// <summary>Adds the flags to a command.</summary>
    public RestoreFlags(Command command)
    {
        _dataDirectory = command.Flags.Text("data-dir", "", "Path to the output data directory");
        _walDirectory = command.Flags.Text("wal-dir", "", "Path to the WAL directory (use --data-dir if none given)");
        _cluster = command.Flags.Text("initial-cluster", $"{DefaultName}={DefaultPeerUrl}", "Initial cluster configuration for restore bootstrap");
        _token = command.Flags.Text("initial-cluster-token", "etcd-cluster", "Initial cluster token for the etcd cluster during restore bootstrap");
        _peerUrls = command.Flags.Text("initial-advertise-peer-urls", DefaultPeerUrl, "List of this member's peer URLs to advertise to the rest of the cluster");
        _name = command.Flags.Text("name", DefaultName, "Human-readable name for this member");
        _mapBytes = command.Flags.Unsigned(
            "initial-memory-map-size", DefaultMapBytes, "Initial memory map size of the database in bytes. It uses the default value if not defined or defined to 0");
        _bump = command.Flags.Unsigned("bump-revision", 0, "How much to increase the latest revision after restore (far beyond the lost writes if none given). 0 keeps the history, for a copy that no client follows");
        _markCompacted = command.Flags.Switch(
            "mark-compacted", false, "Mark the latest revision after restore as the point of scheduled compaction (required if --bump-revision > 0, disallowed otherwise). A restore without both flags does it too");
    }

    /// <summary>The data directory to create.</summary>
    public string DataDirectory => _dataDirectory.Value.Length > 0 ? _dataDirectory.Value : _name.Value + ".etcd";

    /// <summary>The number that is added to the revision; null if none is given.</summary>
    public ulong? RevisionBump => _bump.IsGiven ? _bump.Value : null;

    public string Token => _token.Value;

    /// <exception cref="OfflineException">The flags do not describe a cluster.</exception>
    public int Members => Cluster(Token).Members.Count;

    /// <summary>The members of the new cluster.</summary>
    /// <exception cref="OfflineException">The flags do not describe a cluster.</exception>
    public InitialMap Cluster(string token)
    {
        try
        {
            return InitialMap.Of(InitialMember.ParseList(_cluster.Value), _name.Value, token);
        }
        catch (Exception refused) when (refused is FormatException or MemberStartException)
        {
            throw new OfflineException(refused.Message, refused);
        }
    }

    /// <exception cref="CommandException">The flags contradict each other.</exception>
    public void Check()
    {
        if (_bump.IsGiven ? _bump.Value > 0 != _markCompacted.Value : _markCompacted.IsGiven)
            throw new CommandException(ExitCode.BadArguments, "--mark-compacted required if --revision-bump > 0");
    }

    /// <exception cref="OfflineException">There is something already at the data directory.</exception>
    public void RequireEmpty(IFileSystem files) => SnapshotRestore.RequireEmpty(files, Offline.DataDirectory.Of(DataDirectory, _walDirectory.Value), _walDirectory.Value);

    /// <summary>Creates the data directory from a database file.</summary>
    public async Task<int> RunAsync(
        IFileSystem files, Invocation invocation, IProgressLine progress, string snapshot, bool skipHashCheck, TimelineOrigin? origin = null, string? token = null, string? sourceWal = null)
    {
        RestoreOptions options = new()
        {
            Snapshot = snapshot,
            Name = _name.Value,
            DataDirectory = DataDirectory,
            WalDirectory = _walDirectory.Value,
            InitialCluster = _cluster.Value,
            InitialClusterToken = token ?? Token,
            AdvertisePeerUrls = _peerUrls.Value,
            SkipHashCheck = skipHashCheck,
            SourceWalDirectory = sourceWal,
            InitialMapBytes = _mapBytes.Value,
            RevisionBump = origin?.RevisionBump ?? RevisionBump,
            Origin = origin,
            CleansUp = origin is not null,
        };
        try
        {
            await new SnapshotRestore(files, OfflineCommands.Log(invocation), progress).RunAsync(options);
            return ExitCode.Success;
        }
        catch (CorruptionException damage) when (sourceWal is not null)
        {
            string salvage = SalvageAdvice.Command(snapshot, "salvaged.db", sourceWal.Length > 0 ? sourceWal : null);
            throw new CommandException(ExitCode.Error, $"{FileProblem.Text(damage)}. `{salvage}` saves what is readable", damage);
        }
        catch (Exception failure) when (OfflineCommands.IsOfFiles(failure))
        {
            throw OfflineCommands.ToCommandException(failure);
        }
    }
}
