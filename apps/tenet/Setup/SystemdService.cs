using System.Diagnostics;
using System.Text;
using Tenet.CommandLine;
using Tenet.Foundation.Files;

namespace Tenet.App.Setup;

/// <summary>The package's <c>tenet.service</c>.</summary>
internal sealed class SystemdService(ServiceAccount account)
{
    public const string DropIn = $"/etc/systemd/system/{Unit}.d/cluster.conf";

    private const string Unit = "tenet.service";

    /// <summary>Exists from before a change of the service's files until its next stop, so a repeated command still restarts it. A boot deletes it too.</summary>
    private const string ChangeNote = "/run/tenet.changed";

    public ServiceAccount Account => account;

    /// <summary>True if the member has ended, although it was started.</summary>
    public static bool HasEnded => Property("SubState") is "dead" or "failed" or "auto-restart" && Property("Job") is "" or "0";

    /// <summary>True if the member may run with settings that a command has replaced.</summary>
    public static bool IsOutdated => File.Exists(ChangeNote);

    private static bool IsBooted => OperatingSystem.IsLinux() && Directory.Exists("/run/systemd/system");

    /// <returns>Null if the member in this directory is not to run as the service.</returns>
    public static SystemdService? For(string directory)
    {
        if (directory != MachineLayout.SystemDirectory || !IsBooted || !Environment.IsPrivilegedProcess || Property("LoadState") != "loaded")
            return null;
        return new SystemdService(ServiceAccount.Of(Property("User") is { Length: > 0 } named ? named : "root"));
    }

    public static bool IsConfigured(string configuration, WrittenPaths paths) => File.Exists(DropIn) && File.ReadAllText(DropIn) == DropInOf(configuration, paths);

    public static bool MayWrite(string directory) => Property("ReadWritePaths").Contains(Opened(directory), StringComparison.Ordinal);

    /// <exception cref="IOException">The unit hides one of the directories from the member.</exception>
    public static void RequireVisible(IEnumerable<string> directories)
    {
        foreach (string directory in directories)
        {
            if (GuardOf(directory) is { } guard && Property(guard) == "yes" && Property("BindPaths") == "")
                throw new IOException($"{Unit} cannot see {directory}, because it has {guard}. Choose a place elsewhere, such as below /var/log or /srv");
        }
    }

    /// <summary>The setting of the shipped unit that hides a path; null if none does.</summary>
    public static string? GuardOf(string path) => path.Split('/') switch
    {
        ["", "home" or "root", ..] or ["", "run", "user", ..] => "ProtectHome",
        ["", "tmp", ..] or ["", "var", "tmp", ..] => "PrivateTmp",
        _ => null,
    };

    /// <summary>Points the unit at the configuration, and lets it write where that says.</summary>
    public static void Configure(string configuration, WrittenPaths paths)
    {
        WrittenPaths.CreateReadable(Path.GetDirectoryName(DropIn), undo: []);
        WholeFile.Write(OsFileSystem.Instance, DropIn, Encoding.UTF8.GetBytes(DropInOf(configuration, paths)), FilePermissions.Shared);
        Run("systemctl", "daemon-reload");
        Run("systemctl", "enable", "--quiet", Unit);

        // The service must not start without these after a power cut. It would found a cluster of its own.
        Posix.SyncFileSystem(DropIn);
    }

    /// <summary>A service without the drop-in is somebody else's. The drop-in goes last: without it, the service would found a cluster at the next boot.</summary>
    public static void Remove()
    {
        if (!File.Exists(DropIn))
            return;
        Stop();
        Run("systemctl", "disable", "--quiet", Unit);
        Posix.SyncFileSystem(DropIn);
        DurableName.Delete(OsFileSystem.Instance, DropIn);
        Run("systemctl", "daemon-reload");
    }

    public static void NoteChange() => WholeFile.Write(OsFileSystem.Instance, ChangeNote, [], FilePermissions.Shared);

    /// <summary>systemd refuses a sixth start within ten seconds, which could be that of a rollback. So its count of starts is reset first.</summary>
    public static void Start()
    {
        // Unlike a name, a pattern is no error for a unit that systemd has unloaded.
        Run("systemctl", "reset-failed", "--all", $"{Unit}*");
        Run("systemctl", "start", "--no-block", Unit);
    }

    public static void Stop()
    {
        Run("systemctl", "stop", Unit);
        File.Delete(ChangeNote);
    }

    public static string LastLines() => Run("journalctl", "--unit", Unit, "--lines=8", "--output=cat", "--no-pager");

    /// <summary>The member still serves without its archive, so that directory is optional.</summary>
    private static string DropInOf(string configuration, WrittenPaths paths) => $"""
        # Written by tenet init and tenet join. Put your own settings into another file: systemctl edit tenet
        [Unit]
        After=remote-fs.target
        RequiresMountsFor={Words(paths.Needed)}

        [Service]
        Environment=ETCD_CONFIG_FILE={configuration}
        EnvironmentFile=-{ServiceVariables.FilePath}
        ReadWritePaths={Words([.. paths.Needed, .. paths.Archive.Select(static path => "-" + Opened(path))])}

        """;

    /// <summary>
    /// For an archive directly below a mount point, that mount point. systemd would bind the archive's directory, and the service would keep
    /// writing to the old share after another was mounted there. The choice stays while the share is away.
    /// </summary>
    private static string Opened(string archive)
    {
        string directory = Path.TrimEndingDirectorySeparator(archive);
        string above = Path.GetDirectoryName(directory) ?? directory;
        bool wasChosen = File.Exists(DropIn) && File.ReadAllText(DropIn).Contains(Words(["-" + above]), StringComparison.Ordinal);
        return wasChosen || WrittenPaths.IsMountPoint(above) ? above : directory;
    }

    private static string Words(IEnumerable<string> paths) => string.Join(' ', paths.Select(static path => path.Any(char.IsControl)
        ? throw new IOException("a path of the service has a control character")
        : Quoted(path).Replace("%", "%%", StringComparison.Ordinal)));

    public static string Quoted(string text) => $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    private static string Property(string name) => Run("systemctl", "show", "--value", $"--property={name}", Unit);

    public static string Run(string program, params string[] arguments)
    {
        try
        {
            ProcessTextOutput run = Programs.Capture(program, arguments);
            return run.ExitStatus.ExitCode == 0
                ? run.StandardOutput.Trim()
                : throw new IOException($"'{program} {string.Join(' ', arguments)}' has failed: {run.StandardError.Trim()}".TrimEnd(':', ' '));
        }
        catch (System.ComponentModel.Win32Exception missing)
        {
            throw new IOException(missing.Message, missing);
        }
    }
}
