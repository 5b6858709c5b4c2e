using System.Text;
using Tenet.App.CommandLine;
using Tenet.App.Machines;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Hosting;
using Tenet.Hosting.Settings;
using Tenet.Server;
using Tenet.Transport.Listening;
using Tenet.Wal;

namespace Tenet.App.Setup;

/// <summary>
/// The directories and the configuration of one machine, while a command sets it up. The configuration is written last and never replaced, so a command
/// that was interrupted can be repeated.
/// </summary>
internal sealed class Installation : IDisposable
{
    private const UnixFileMode Readable = FilePermissions.PrivateDirectory | UnixFileMode.GroupRead | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    private readonly SetupFlags _flags;
    private readonly FileStream _lock;
    private Dictionary<string, string> _defaults = [];
    private string _text = "";

    /// <exception cref="IOException">Another command runs, or the directory cannot be written.</exception>
    public Installation(SetupFlags flags)
    {
        _flags = flags;
        _lock = Lock(flags.Directory);
        Service = SystemdService.For(flags.Directory);
        IsConfigured = File.Exists(ConfigurationPath);
    }

    /// <summary>Null if the member runs in this process.</summary>
    public SystemdService? Service { get; }

    /// <summary>True if an earlier command has written the configuration.</summary>
    public bool IsConfigured { get; }

    public string ConfigurationPath => Path.Combine(_flags.Directory, MachineLayout.Configuration);

    public Machine Machine { get; private set; } = null!;

    public MemberOptions Member => Machine.Options.Member;

    public bool HasLog => WriteAheadLog.Exists(OsFileSystem.Instance, Member.EffectiveWalDirectory);

    private string PkiPath => Path.Combine(_flags.Directory, MachineLayout.Pki);

    private string[] Directories => [PkiPath, Member.DataDirectory, .. Path.GetDirectoryName(Member.WalDirectory?.TrimEnd('/')) is { } log ? [log] : Array.Empty<string>()];

    private string[] ArchiveDirectories => Machine.Options.Archive is DirectoryStore store ? [store.Place] : [];

    /// <summary>Reads the configuration, or drafts one.</summary>
    public void Open(Func<string?> findHost)
    {
        if (IsConfigured)
        {
            RequireSame(Load(ConfigurationText.Read(ConfigurationPath)));
            return;
        }

        _defaults = _flags.Defaults(findHost);
        Draft([]);

        // Only a restore has data before the configuration. Its token shows that.
        if ((HasLog || File.Exists(Member.BackendPath)) && !IsFounding)
            throw new IOException($"{Member.DataDirectory} has the data of a member already. Move it away, or give another --data-dir");
    }

    /// <summary>True from the decision to found or restore a cluster until its first client could be served.</summary>
    public bool IsFounding => Machine.Options.Plan!.RequiresAuthentication;

    /// <summary>Drafts the configuration with the cluster's settings. The command line ranks above them. An existing file stays as it is.</summary>
    public void Draft(IEnumerable<KeyValuePair<string, string>> shared, string? memberName = null)
    {
        if (IsConfigured)
            return;
        Dictionary<string, string> settings = new(_defaults) { ["name"] = memberName ?? _defaults["name"] };
        foreach ((string name, string value) in SharedSettings.Known(shared).Concat(_flags.Given()))
            settings[name] = value;
        _text = ConfigurationWriter.Text(settings, PkiPath);
        Load(_text);
    }

    /// <summary>Makes the directories, lets a step fill them as the member's user, and then writes the configuration.</summary>
    public async Task WriteAsync(Func<Task> step)
    {
        if (IsConfigured && Service is not null)
            SystemdService.Stop();
        TenetOptions options = Machine.Options;
        foreach (EtcdUrl url in options.ListenClientUrls.Concat(options.ListenPeerUrls).Concat(options.ListenMetricsUrls))
            RequireFree(url);
        foreach (string directory in Directories)
            DurableDirectory.Create(OsFileSystem.Instance, directory);
        foreach (string directory in Directories.Concat(ArchiveDirectories).Where(IsEmpty))
            TryToOwn(directory);
        await (Service?.Account.RunAsync(step) ?? step());
        if (IsConfigured)
            return;
        if (Service is not null && Machine.Options.Archive is not (null or DirectoryStore))
            SystemdService.KeepCredentials();
        WholeFile.Write(OsFileSystem.Instance, ConfigurationPath, Encoding.UTF8.GetBytes(_text));
    }

    /// <summary>Stops the service, and lets a step change its files as the member's user.</summary>
    public Task ChangeAsync(Func<Task> step)
    {
        if (Service is null)
            return step();
        SystemdService.Stop();
        return Service.Account.RunAsync(step);
    }

    /// <summary>Makes the service use the configuration, and ends the setup.</summary>
    public void Finish()
    {
        if (Service is not null && OperatingSystem.IsLinux())
        {
            Service.Account.Share(ConfigurationPath);
            File.SetUnixFileMode(ConfigurationPath, File.GetUnixFileMode(ConfigurationPath) | UnixFileMode.GroupRead);
            SystemdService.Configure(ConfigurationPath, Directories, ArchiveDirectories);
        }

        Dispose();
    }

    public void Dispose() => _lock.Dispose();

    private static FileStream Lock(string directory)
    {
        try
        {
            // The service must get through it, whatever root's umask is.
            if (!Directory.Exists(directory) && Directory.CreateDirectory(directory) is var made && !OperatingSystem.IsWindows())
                made.UnixFileMode = Readable;
            return new FileStream(Path.Combine(directory, ".lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose);
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new IOException($"cannot write {directory}: run this as root, or set {MachineLayout.Variable} to a directory of yours", denied);
        }
    }

    private static void RequireFree(EtcdUrl url)
    {
        try
        {
            MemberRun.RefuseTakenAddress(url, new SocketReuse(false, false));
        }
        catch (IOException taken)
        {
            throw new IOException($"{taken.Message}. Stop what listens there, or give another --port", taken);
        }
    }

    /// <summary>Only such a directory is given to the service. One with content belongs to somebody.</summary>
    private static bool IsEmpty(string directory) =>
        Directory.Exists(directory) && Directory.EnumerateFileSystemEntries(directory, "*", new EnumerationOptions { AttributesToSkip = 0 }).All(static entry => Path.GetFileName(entry) == "lost+found");

    private void TryToOwn(string directory)
    {
        try
        {
            Service?.Account.Own(directory);
        }
        catch (IOException)
        {
            // A network file system may give root no rights. The next step shows whether the service has them.
        }
    }

    private FlagValues Load(string text)
    {
        FlagValues values = new() { AreFromFile = true };
        ConfigurationFile.Read(ConfigurationPath, text, values);
        if (values.Text("pki-dir") != PkiPath)
            throw new IOException($"{ConfigurationPath} was not written by this command. Move it away, or give another --dir");
        Machine = new Machine(values, Configuration.Options(values), NoLog.Instance);
        if (Member.AdvertisePeerUrls.Concat(Member.AdvertiseClientUrls).FirstOrDefault(static url => url.StartsWith("http://", StringComparison.Ordinal)) is { } plain && !IsConfigured)
            throw new CommandException(ExitCode.BadArguments, $"{plain} has no TLS: use https");
        return values;
    }

    private void RequireSame(FlagValues stored)
    {
        string? other = _flags.Given().FirstOrDefault(given => stored.Text(given.Key) != given.Value).Key;
        if (other is not null || Member.AdvertiseClientUrls.All(url => _flags.Contradicts(new Uri(url))))
        {
            string advice = HasLog ? $"Change {ConfigurationPath}, and restart the member" : $"It has no data: stop it, delete {ConfigurationPath}, and repeat this command";
            throw new IOException($"this machine is set up already, with another --{other ?? "host or --port"}. {advice}");
        }
    }
}
