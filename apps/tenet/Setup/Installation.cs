using Tenet.App.CommandLine;
using Tenet.App.Machines;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Server;
using Tenet.Server.Startup;

namespace Tenet.App.Setup;

/// <summary>
/// The directories and the configuration of one machine, while a command sets it up or changes it. The configuration is a draft and all else is staged
/// until the last check has passed. Disposing before that takes back whatever the command has made.
/// </summary>
internal sealed class Installation : IDisposable
{
    public const string BeforeCopy = ".before-copy";

    private readonly SetupFlags _flags;
    private readonly FileStream? _lock;
    private readonly ConfigurationDraft _draft;
    private readonly List<string> _serviceChanges = [];
    private readonly Stack<Action> _undo = [];
    private Dictionary<string, string> _defaults = [];
    private MemberPlace? _former;

    /// <summary>Takes the lock, and finishes a switch that was interrupted.</summary>
    /// <exception cref="IOException">Another command runs, or the directory cannot be written.</exception>
    public Installation(SetupFlags flags)
    {
        _flags = flags;
        _draft = new ConfigurationDraft(ConfigurationPath, PkiPath);
        Service = SystemdService.For(flags.Directory);
        if (Service is not null)
            ServiceVariables.Load();
        IsInUse = Service is null && (File.Exists(ConfigurationPath) ? Stored(ConfigurationPath).Runs : MachineLock.IsHeld(PkiPath));
        _lock = IsInUse ? null : Lock(flags.Directory);
        if (!IsInUse && IsSwitching)
            CompleteSwitchAsync(Stored(File.Exists(_draft.NextPath) ? _draft.NextPath : ConfigurationPath).Member).GetAwaiter().GetResult();
        IsConfigured = File.Exists(ConfigurationPath);
    }

    /// <summary>True if a member runs on these files without the service, perhaps in another container. Not even the lock is written then.</summary>
    public bool IsInUse { get; }

    /// <summary>Null if the member runs in this process.</summary>
    public SystemdService? Service { get; }

    /// <summary>True if an earlier command has written the configuration.</summary>
    public bool IsConfigured { get; private set; }

    public string ConfigurationPath => Path.Combine(_flags.Directory, MachineLayout.Configuration);

    public Machine Machine => _draft.Machine;

    /// <summary>The same with the directories of the stage.</summary>
    public Machine Staged => _draft.In(Stage);

    public MemberOptions Member => Machine.Options.Member;

    public MemberPlace Place => new(Machine);

    public bool IsFounding => Place.IsFounding;

    /// <summary>What this command changes on a machine that was set up, a line each.</summary>
    public IEnumerable<string> Changes => _draft.Changes.Values.Concat(_serviceChanges);

    public bool UsesObjectStore => Machine.Options.Archive is not (null or DirectoryStore);

    /// <summary>Where a restore finds the archive; null if there is none. Only the URL of an object store has its account and its endpoint.</summary>
    public string? ArchivePlace => UsesObjectStore ? _draft.Values.Text("backup-url") : Machine.Options.Archive?.Place;

    /// <summary>Takes back the reservation that this command has made for a machine that was set up; null if it has made none.</summary>
    public Action? ReleaseArchive { get; private set; }

    private string PkiPath => Path.Combine(_flags.Directory, MachineLayout.Pki);

    private WrittenPaths Paths => new(_draft.Values, Machine.Options, Service?.Account, _undo);

    private Stage Stage => new(OsFileSystem.Instance, PkiPath, Member);

    private bool IsSwitching => Directory.Exists(Path.Combine(PkiPath, MachineLayout.Switch));

    /// <summary>The former settings of a machine that has moved, or whose data has, would not bring it back.</summary>
    private bool KeepsItsPlace => Place.HasDirectoriesOf(_former!) && _former!.Member.Name == Member.Name && _former.Member.AdvertisePeerUrls.SequenceEqual(Member.AdvertisePeerUrls);

    private bool HasOtherPaths => Service is not null && !SystemdService.IsConfigured(ConfigurationPath, Paths);

    private bool HasNewVariables => Service is not null && ServiceVariables.Changed(UsesObjectStore).Length > 0;

    /// <summary>Drafts the configuration: the stored one with the command's flags, or a new one.</summary>
    /// <param name="findHost">Finds this machine's address.</param>
    /// <param name="isAnew">True for a copy. The stored configuration may point at another cluster's archive.</param>
    public void Open(Func<string?> findHost, bool isAnew = false)
    {
        if (IsConfigured)
        {
            _draft.Load(ConfigurationText.Read(ConfigurationPath));
            _former = Place;
        }

        IsConfigured &= !isAnew;
        if (!IsConfigured)
        {
            _defaults = _flags.Defaults(findHost);
            Draft([]);
            return;
        }

        _draft.Change(_flags.Changes(_draft.Values));
        if (_draft.Changes.ContainsKey("initial-advertise-peer-urls") || _draft.Changes.ContainsKey("advertise-client-urls"))
            RequireTls();
    }

    /// <exception cref="IOException">No machine is set up here.</exception>
    public Machine OpenExisting()
    {
        if (!IsConfigured)
            throw new IOException($"{ConfigurationPath} is missing, so no machine is set up here. If it is elsewhere, give --dir");
        Open(OwnAddress.Find);
        return Machine;
    }

    /// <summary>Drops the draft for the stored configuration.</summary>
    public void Reopen() => Stored(ConfigurationPath);

    /// <summary>Writes nothing.</summary>
    public SetupFacts Facts(SetupOrder order, byte[]? keys)
    {
        // The service can be stopped, unless its data would be found in another place afterwards.
        bool canStop = Service is not null && !SystemdService.HasEnded && (_former is null || !Place.HasLog || Place.HasDirectoriesOf(_former));
        return Place.Facts(order, _flags.Directory, _former, keys) with
        {
            Runs = IsInUse || (!canStop && _former is { Runs: true }),
            Changes = _draft.Changes.Count > 0 || HasOtherPaths || HasNewVariables || _flags.NamesPeers,
        };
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

    public void CreateArchive() => Paths.CreateArchive();

    /// <summary>Runs a step as the member's user if the command ends before its switch. The last one comes first.</summary>
    public void OnRefusal(Action step) => _undo.Push(() => AsMemberAsync(step).GetAwaiter().GetResult());

    /// <summary>Stops the service, which has no data to serve, and opens the stage.</summary>
    public async Task BeginAsync(SetupStep step)
    {
        if (_former is not null && Service is not null)
        {
            if (!SystemdService.HasEnded)
                _undo.Push(SystemdService.Start);
            SystemdService.Stop();
        }

        RequireIdle();
        Place.RequireFreePorts(null);
        await PrepareAsync();
        OnRefusal(Stage.Discard);
        await AsMemberAsync(() => Stage.Begin(step));
    }

    /// <summary>Keys that are replaced stay beside the new ones, because they may be the last ones of an archive.</summary>
    public void StageKeys(byte[] keys)
    {
        if (Staged.Files.Read(MachineLayout.ArchiveKeys) is { } earlier && !earlier.SequenceEqual(keys))
            Staged.Files.Write($"{MachineLayout.ArchiveKeys}.{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()}", earlier);
        Staged.Files.Write(MachineLayout.ArchiveKeys, keys);
    }

    /// <summary>Comes after the cluster's settings were drafted.</summary>
    public async Task StageSettingsAsync()
    {
        await AsMemberAsync(() => StoredVerdict.Write(Staged.Files, Verdict.Member));
        await PrepareAsync();
        StageConfiguration();
    }

    public Task RequireArchiveAsync(Machine machine, bool mustBeOwn, CancellationToken cancellation)
    {
        CreateArchive();
        return AsMemberAsync(async () => ReleaseArchive = await ArchiveAccess.RequireAsync(machine, mustBeOwn, _flags.TakesArchive, cancellation));
    }

    /// <summary>Makes the stage the machine.</summary>
    public async Task SwitchAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        RequireIdle();
        if (_former is not null && !IsConfigured && !(_former.IsFounding && File.Exists(ConfigurationPath + BeforeCopy)))
            WholeFile.Write(OsFileSystem.Instance, ConfigurationPath + BeforeCopy, File.ReadAllBytes(ConfigurationPath));
        SaveServiceFiles(mayRollBack: false, concernsBackup: true);
        try
        {
            await AsMemberAsync(Stage.Decide);
        }
        finally
        {
            // A switch that is decided is never taken back. After a failure, the next command finishes it.
            if (IsSwitching)
                _undo.Clear();
        }

        await CompleteSwitchAsync(Member);
        _draft.Reload();
    }

    /// <summary>Applies the flags to a machine that keeps its data. Without a change nothing is checked, so a member starts while its archive is away.</summary>
    /// <param name="members">Where other machines are now, besides <c>--peer</c>.</param>
    /// <param name="cancellation">Ends the checks.</param>
    public async Task UpdateAsync(IEnumerable<Uri> members, CancellationToken cancellation)
    {
        string[] peers = [.. _flags.PeerUrls(EtcdUrl.Parse(Machine.PeerUrl).Port).Union(members.Select(static url => $"https://{url.Host}:{url.Port}")).Except([Machine.PeerUrl])];
        if (IsInUse)
            return;
        await RequireNotRefusedAsync(cancellation);
        StageConfiguration();
        if (_draft.Changes.Count > 0 || HasOtherPaths || HasNewVariables)
        {
            Place.RequireFreePorts(Service is not null && !SystemdService.HasEnded ? _former : null);
            await PrepareAsync();
            bool concernsBackup = _draft.Changes.ContainsKey("backup-url") || HasNewVariables || (HasOtherPaths && !Paths.Archive.All(SystemdService.MayWrite));
            if (concernsBackup)
                await RequireArchiveAsync(Machine, mustBeOwn: true, cancellation);
            SaveServiceFiles(mayRollBack: KeepsItsPlace && _flags.Starts, concernsBackup);
            _draft.PutInPlace();
        }

        _undo.Clear();
        await AsMemberAsync(Stage.Discard);
        if (peers.Length > 0)
            await AsMemberAsync(() => Machine.Files.Write(MachineLayout.Peers, string.Join('\n', peers) + "\n"));
    }

    /// <summary>Says where the keys and the settings of the machine's earlier clusters are.</summary>
    public string WhatIsKept()
    {
        string[] keys = [.. ResetCommand.Entries(PkiPath, $"{MachineLayout.ArchiveKeys}.*").Where(static path => char.IsAsciiDigit(path[^1]))];
        return (keys.Length > 0 ? $"This machine's former backup keys are kept in {string.Join(", ", keys)}.\n" : "")
            + (File.Exists(ConfigurationPath + BeforeCopy) ? $"This machine's former settings are in {ConfigurationPath}{BeforeCopy}.\n" : "");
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
        _undo.Clear();
        if (Service is not null)
        {
            Share(ConfigurationPath);
            if (IsConfigured && HasOtherPaths)
                _serviceChanges.Add("the directories that tenet.service may write");
            SystemdService.Configure(ConfigurationPath, Paths);
            ServiceChange.Complete();
        }

        Dispose();
    }

    public void Dispose()
    {
        while (_undo.TryPop(out Action? step))
            WrittenPaths.Try(step);
        _lock?.Dispose();
    }

    public Task AsMemberAsync(Func<Task> step) => Service?.Account.RunAsync(step) ?? step();

    public Task AsMemberAsync(Action step) => AsMemberAsync(() => Task.Run(step));

    private FileStream Lock(string directory)
    {
        try
        {
            WrittenPaths.CreateReadable(directory, _undo);
#pragma warning disable RS0030 // A lock without content.
            FileStream held = new(Path.Combine(directory, ".lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose);
#pragma warning restore RS0030
            _undo.Push(held.Dispose);
            return held;
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new IOException($"cannot write {directory}: run this as root, or set {MachineLayout.Variable} to a directory of yours", denied);
        }
    }

    private MemberPlace Stored(string path)
    {
        _draft.Load(ConfigurationText.Read(path));
        return Place;
    }

    /// <summary>A member may have started since the decision, and got data from its peers.</summary>
    private void RequireIdle()
    {
        if (Place.Runs || _former is { Runs: true })
            throw new Refusal.StillRuns().ToException();
        if (Place.HasServed)
            throw new Refusal.HasData(Member.MemberDirectory).ToException();
    }

    /// <summary>A clone, or a forced cluster beside one that serves, would be refused at its start, after its settings have changed.</summary>
    private async Task RequireNotRefusedAsync(CancellationToken cancellation)
    {
        if (_draft.Changes.Count == 0 || !_flags.Starts || _former!.Runs || Machine.Files.Record is not { } record)
            return;
        Evidence evidence = null!;
        IEnumerable<string> urls = record.Machines.Select(static machine => machine.PeerUrl);
        ForcingOrder order = new(Machine.Options.Member, OsFileSystem.Instance);
        if (order.WhyIgnored is { } ignored)
            throw new IOException($"nothing was changed, because {ignored}");
        Inquiry inquiry = new(Machine, record, TimeProvider.System, cancellation) { WouldForce = order.IsOpen };
        await AsMemberAsync(async () => evidence = await inquiry.GatherAsync(urls, [], Verdict.Member));
        if (VerdictRule.Of(evidence) is { Standing: Standing.Refused } verdict)
            throw new IOException($"nothing was changed, because {verdict.Reason}");
    }

    private async Task CompleteSwitchAsync(MemberOptions member)
    {
        Stage stage = new(OsFileSystem.Instance, PkiPath, member);
        await AsMemberAsync(stage.Apply);
        _draft.PutInPlace();
        await AsMemberAsync(stage.End);
    }

    /// <summary>What a killed command has left must not be taken for this one's.</summary>
    private void StageConfiguration()
    {
        _undo.Push(_draft.Discard);
        if (!IsConfigured || _draft.Changes.Count > 0)
            _draft.Stage(Share);
        else
            _draft.Discard();
    }

    private Task PrepareAsync()
    {
        if (Service is not null)
            SystemdService.RequireVisible([.. Paths.Needed, .. Paths.Archive]);
        Paths.CreateNeeded();
        return AsMemberAsync(Paths.RequireWritable);
    }

    private void RequireTls()
    {
        if (Member.AdvertisePeerUrls.Concat(Member.AdvertiseClientUrls).FirstOrDefault(static url => url.StartsWith("http://", StringComparison.Ordinal)) is { } plain)
            throw new CommandException(ExitCode.BadArguments, $"{plain} has no TLS: use https");
    }

    private void SaveServiceFiles(bool mayRollBack, bool concernsBackup)
    {
        if (Service is null)
            return;

        // Without its drop-in, the service would found a cluster of its own.
        if (mayRollBack && File.Exists(SystemdService.DropIn))
            ServiceChange.Begin(concernsBackup);
        else
            ServiceChange.Close();
        if (IsConfigured)
            SystemdService.NoteChange();
        if (ServiceVariables.Changed(UsesObjectStore) is not [_, ..] changed)
            return;
        ServiceVariables.Save(UsesObjectStore);
        _serviceChanges.Add($"{string.Join(", ", changed)} in {ServiceVariables.FilePath}");
    }

    private void Share(string path)
    {
        if (Service is null || !OperatingSystem.IsLinux())
            return;
        Service.Account.Share(path);
        File.SetUnixFileMode(path, File.GetUnixFileMode(path) | UnixFileMode.GroupRead);
    }
}
