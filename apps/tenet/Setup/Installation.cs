using System.Text;
using Tenet.App.CommandLine;
using Tenet.App.Machines;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Server;

namespace Tenet.App.Setup;

/// <summary>
/// The directories and the configuration of one machine, while a command sets it up or changes it. The configuration is a draft until all checks have
/// passed, and is replaced atomically. So a command that was refused or interrupted can be repeated.
/// </summary>
internal sealed class Installation : IDisposable
{
    public const string BeforeCopy = ".before-copy";

    private readonly SetupFlags _flags;
    private readonly FileStream _lock;
    private readonly ConfigurationDraft _draft;
    private readonly List<string> _serviceChanges = [];
    private Dictionary<string, string> _defaults = [];
    private MemberPlace? _former;

    /// <exception cref="IOException">Another command runs, or the directory cannot be written.</exception>
    public Installation(SetupFlags flags)
    {
        _flags = flags;
        _lock = Lock(flags.Directory);
        _draft = new ConfigurationDraft(ConfigurationPath, PkiPath);
        Service = SystemdService.For(flags.Directory);
        IsConfigured = File.Exists(ConfigurationPath);
        if (Service is not null)
            ServiceCredentials.Load();
    }

    /// <summary>Null if the member runs in this process.</summary>
    public SystemdService? Service { get; }

    /// <summary>True if an earlier command has written the configuration.</summary>
    public bool IsConfigured { get; private set; }

    public string ConfigurationPath => Path.Combine(_flags.Directory, MachineLayout.Configuration);

    public Machine Machine => _draft.Machine;

    public MemberOptions Member => Machine.Options.Member;

    public MemberPlace Place => new(Machine);

    public bool HasLog => Place.HasLog;

    /// <summary>True from the decision to found or restore a cluster until its first client could be served.</summary>
    public bool IsFounding => Machine.Options.Plan!.RequiresAuthentication;

    /// <summary>True if the flags give a machine that is set up another peer URL.</summary>
    public bool Moves => _draft.Changes.ContainsKey("initial-advertise-peer-urls");

    /// <summary>What this command changes on a machine that was set up, a line each.</summary>
    public IEnumerable<string> Changes => _draft.Changes.Values.Concat(_serviceChanges);

    private string PkiPath => Path.Combine(_flags.Directory, MachineLayout.Pki);

    private WrittenPaths Paths => new(_draft.Values, Machine.Options, Service?.Account);

    private bool HasNewCredentials => Service is not null && Machine.Options.Archive is not (null or DirectoryStore) && ServiceCredentials.AreNew;

    /// <summary>Drafts the configuration: the stored one with the command's flags, or a new one.</summary>
    /// <param name="findHost">Finds this machine's address.</param>
    /// <param name="getsData">True if the command fills a machine that has no data.</param>
    public void Open(Func<string?> findHost, bool getsData = false)
    {
        if (IsConfigured)
        {
            Edit(getsData);
            return;
        }

        _defaults = _flags.Defaults(findHost);
        Draft([]);

        // Only a restore has data before the configuration. Its token shows that.
        if ((HasLog || Place.HasDatabase) && !IsFounding)
            throw new IOException($"{Member.DataDirectory} has the data of a member already. Move it away, or give another --data-dir");
    }

    /// <summary>Drafts a configuration as on a new machine. The stored one may point at another cluster's archive, and is set aside before there is data.</summary>
    public void OpenAnew(Func<string?> findHost)
    {
        IsConfigured = false;
        Open(findHost);
    }

    /// <summary>Drafts the configuration with the cluster's settings. The command line ranks above them. An existing file takes none.</summary>
    public void Draft(IEnumerable<KeyValuePair<string, string>> shared, string? memberName = null)
    {
        if (IsConfigured)
            return;
        Dictionary<string, string> settings = new(_defaults) { ["name"] = memberName ?? _defaults["name"] };
        foreach ((string name, string value) in SharedSettings.Known(shared).Concat(_flags.Given()))
            settings[name] = value;
        _draft.Load(ConfigurationWriter.Text(settings, PkiPath));
        RequireTls();
    }

    /// <summary>A machine that joins again must not bring an archive that the cluster has left, as after a snapshot or force-new-cluster.</summary>
    /// <param name="shared">The settings of the member that admits it.</param>
    public void FollowArchive(IDictionary<string, string> shared)
    {
        string url = shared.TryGetValue("backup-url", out string? given) ? given : "";
        if (_flags.Given().ContainsKey("backup-url") || url == _draft.Values.Text("backup-url"))
            return;
        _draft.Change(new() { ["backup-url"] = url });
    }

    /// <summary>Makes the directories, lets a step fill them as the member's user, and then writes the configuration.</summary>
    public async Task WriteAsync(Func<Task> step, CancellationToken cancellation)
    {
        if (_former is not null && Service is not null)
            SystemdService.Stop();
        if (_former is not null && await _former.RunsAsync(cancellation))
            throw StillRuns();
        Place.RequireFreePorts(null);
        await PrepareAsync();
        Paths.CreateArchive();
        if (_former is not null && !IsConfigured)
        {
            OsFileSystem.Instance.Rename(ConfigurationPath, ConfigurationPath + BeforeCopy);
            OsFileSystem.Instance.SyncDirectory(_flags.Directory);
        }

        await AsMemberAsync(step);
        await AsMemberAsync(() => StoredVerdict.Write(Machine.Files, Verdict.Member));

        // The step may have brought the cluster's settings.
        await PrepareAsync();
        if (_flags.Given().ContainsKey("backup-url"))
            await AsMemberAsync(() => ArchiveAccess.RequireOwnAsync(Machine, cancellation));
        Save();
    }

    /// <summary>Applies the flags to a machine that keeps its data.</summary>
    /// <param name="members">Where other machines are now, besides <c>--peer</c>.</param>
    /// <param name="cancellation">Ends the checks.</param>
    public async Task UpdateAsync(IEnumerable<Uri> members, CancellationToken cancellation)
    {
        EtcdUrl own = EtcdUrl.Parse(Machine.PeerUrl);
        string[] peers = [.. _flags.PeerUrls(own.Port).Union(members.Select(static url => $"https://{url.Host}:{url.Port}")).Except([Machine.PeerUrl])];
        await ApplyAsync(cancellation);
        if (peers.Length > 0)
            await AsMemberAsync(() => Machine.Files.Write(MachineLayout.Peers, string.Join('\n', peers) + "\n"));

        // A clone that only repeats the command of its original stays out.
        if (Moves || (_flags.NamesHost && OwnAddress.IsOwn(own.Host)))
            await AsMemberAsync(() => WholeFile.Delete(OsFileSystem.Instance, Machine.Files[MachineLayout.Clone]));
    }

    /// <summary>Stops the service, and lets a step change its files as the member's user.</summary>
    public Task ChangeAsync(Func<Task> step)
    {
        if (Service is not null)
            SystemdService.Stop();
        return AsMemberAsync(step);
    }

    /// <summary>Makes the service use the configuration, and ends the setup.</summary>
    public void Finish()
    {
        if (Service is not null)
        {
            Share(ConfigurationPath);
            if (IsConfigured && !SystemdService.IsConfigured(ConfigurationPath, Paths))
                _serviceChanges.Add("the directories that tenet.service may write");
            SystemdService.Configure(ConfigurationPath, Paths);
        }

        Dispose();
    }

    public void Dispose() => _lock.Dispose();

    private static FileStream Lock(string directory)
    {
        try
        {
            WrittenPaths.CreateReadable(directory);
            return new FileStream(Path.Combine(directory, ".lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose);
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new IOException($"cannot write {directory}: run this as root, or set {MachineLayout.Variable} to a directory of yours", denied);
        }
    }

    private static IOException StillRuns() => new("nothing was changed, because the member still runs. Stop it, and repeat this command");

    public Task AsMemberAsync(Func<Task> step) => Service?.Account.RunAsync(step) ?? step();

    private Task AsMemberAsync(Action step) => AsMemberAsync(() => Task.Run(step));

    /// <summary>Without a change nothing is checked, so a member starts while its archive is away.</summary>
    private async Task ApplyAsync(CancellationToken cancellation)
    {
        bool hasOtherPaths = Service is not null && !SystemdService.IsConfigured(ConfigurationPath, Paths);
        if (_draft.Changes.Count == 0 && !hasOtherPaths && !HasNewCredentials)
            return;
        bool runs = await _former!.RunsAsync(cancellation);
        if (runs && (Service is null || SystemdService.HasEnded || !Place.HasDirectoriesOf(_former)))
            throw StillRuns();
        Place.RequireFreePorts(runs ? _former : null);
        await PrepareAsync();
        if (_draft.Changes.ContainsKey("backup-url") || HasNewCredentials || (hasOtherPaths && !Paths.Archive.All(SystemdService.MayWrite)))
        {
            Paths.CreateArchive();
            await AsMemberAsync(() => ArchiveAccess.RequireOwnAsync(Machine, cancellation));
        }

        Save();
    }

    private Task PrepareAsync()
    {
        if (Service is not null)
            SystemdService.RequireVisible([.. Paths.Needed, .. Paths.Archive]);
        Paths.CreateNeeded();
        return AsMemberAsync(Paths.RequireWritable);
    }

    private void Edit(bool getsData)
    {
        _draft.Load(ConfigurationText.Read(ConfigurationPath));
        _former = Place;
        _draft.Change(_flags.Changes(_draft.Values));
        if (_draft.Changes.Count == 0)
            return;
        if (Moves)
            RequireOwnAddress();
        if (Moves || _draft.Changes.ContainsKey("advertise-client-urls"))
            RequireTls();
        Place.RequireMovedFrom(_former, getsData);
        if (HasLog && _draft.Changes.ContainsKey("name"))
            RequireFreeName();
    }

    /// <summary>Machines may swap addresses, and NAT may hide one. Both together are a typing error.</summary>
    private void RequireOwnAddress()
    {
        if (Machine.Files.Record?.Machines.FirstOrDefault(other => other.PeerUrl == Machine.PeerUrl && other.Name != _former!.Member.Name) is not { } holder)
            return;
        if (!OwnAddress.IsOwn(EtcdUrl.Parse(Machine.PeerUrl).Host))
            throw new IOException($"nothing was changed, because {Machine.PeerUrl} is the address of {holder.Name}, and not of this machine. Check --host");
    }

    /// <summary>The cluster knows a machine by its name or by its peer URL, so one of them must stay.</summary>
    private void RequireFreeName()
    {
        if (Moves)
            throw new IOException("a member changes its --name and its address in two steps. If this machine is a clone, run 'tenet reset' first");
        if (Machine.Files.Record?.Machines.Any(other => other.Name == Member.Name && !Member.AdvertisePeerUrls.Contains(other.PeerUrl)) == true)
            throw new IOException($"the cluster has another machine with the name {Member.Name}: give another --name");
    }

    private void RequireTls()
    {
        if (Member.AdvertisePeerUrls.Concat(Member.AdvertiseClientUrls).FirstOrDefault(static url => url.StartsWith("http://", StringComparison.Ordinal)) is { } plain)
            throw new CommandException(ExitCode.BadArguments, $"{plain} has no TLS: use https");
    }

    private void Save()
    {
        if (Service is not null && IsConfigured)
            SystemdService.NoteChange();
        if (HasNewCredentials)
        {
            WholeFile.Write(OsFileSystem.Instance, ServiceCredentials.FilePath, Encoding.UTF8.GetBytes(ServiceCredentials.Text));
            _serviceChanges.Add($"the variables in {ServiceCredentials.FilePath}");
        }

        if (!IsConfigured || _draft.Changes.Count > 0)
            _draft.Save(Share);
    }

    private void Share(string path)
    {
        if (Service is null || !OperatingSystem.IsLinux())
            return;
        Service.Account.Share(path);
        File.SetUnixFileMode(path, File.GetUnixFileMode(path) | UnixFileMode.GroupRead);
    }
}
