using Tenet.App.Machines;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Server;
using Tenet.Wal;

namespace Tenet.App.Setup;

/// <summary><c>tenet reset</c>.</summary>
internal sealed class ResetCommand(FlagSet flags)
{
    private readonly SetupFlags _setup = new(flags, isSetUp: true, canStart: false);
    private readonly Flag<bool> _yes = flags.Switch("yes", 'y', false, "delete the files. Without it, they are only listed");

    public static Command Create()
    {
        Command command = new("reset", "Deletes the keys, the configuration and the data of this machine")
        {
            Description = """
                Deletes the keys, the certificates, the configuration and the data of this machine, and stops and disables tenet.service.

                It is for a machine that was removed, superseded or cloned, or that has held a drill. It refuses while the member serves, and does
                not remove it from its cluster. The archive and log files stay. The command can be repeated.
                """,
            Example = "tenet reset --yes",
            Group = CommandGroups.Machines,
        };
        ResetCommand reset = new(command.Flags);
        command.Run = invocation => Task.FromResult(reset.Run(invocation));
        return command;
    }

    private int Run(Invocation invocation)
    {
        using Installation installation = new(_setup);
        if (installation.IsConfigured)
            installation.Open(OwnAddress.Find);
        string[] paths = [.. PathsOf(installation).Distinct().Where(Path.Exists)];
        if (installation.IsConfigured)
            Check(installation, paths, invocation);
        else if (paths.Length > 0 && installation.Service is not null && !SystemdService.HasEnded)
            throw new IOException($"nothing was deleted, because tenet.service runs without {installation.ConfigurationPath}. Stop it first");
        if (paths.Length > 0 && !_yes.Value)
        {
            invocation.Console.Out.Write(string.Concat(paths.Select(static path => $"Would delete {path}\n")));
            throw new IOException("nothing was deleted. To delete these files for good, add --yes");
        }

        if (_yes.Value && installation.Service is not null)
            SystemdService.Remove();
        foreach (string path in paths)
        {
            Delete(path);
            invocation.Console.Out.Line($"Deleted {path}");
        }

        invocation.Console.Out.Line(paths.Length == 0 ? $"Nothing was deleted: no machine is set up in {_setup.Directory}." : "This machine is ready for 'tenet init' or 'tenet join'.");
        return ExitCode.Success;
    }

    /// <summary>The keys go first, so that no member starts on a part of its data. The configuration goes last, because it says where the data is.</summary>
    private IEnumerable<string> PathsOf(Installation installation)
    {
        // Without a configuration, these directories may be those of a member from flags. Only the files of an interrupted command show otherwise.
        string pki = Path.Combine(_setup.Directory, MachineLayout.Pki);
        bool isInterrupted = File.Exists(Path.Combine(_setup.DataDirectory, DataFiles.FoundingToken)) || Directory.Exists(Path.Combine(pki, MachineLayout.Staged));
        if (!installation.IsConfigured && !isInterrupted && !File.Exists(Path.Combine(pki, MachineLayout.Mark)))
            return [];
        MemberOptions member = installation.IsConfigured ? installation.Member : new() { Name = "", DataDirectory = Path.GetFullPath(_setup.DataDirectory) };
        IEnumerable<string> data = installation.IsConfigured || isInterrupted ? DataOf(member) : [];
        IEnumerable<string> ofService = ServiceVariables.FileNames.Prepend(ServiceChange.DirectoryName).Select(name => Path.Combine(_setup.Directory, name));
        string configuration = installation.ConfigurationPath;
        return [.. KeysIn(pki), .. data, .. ofService, configuration + Installation.BeforeCopy, configuration + ".new", configuration];
    }

    /// <summary>The whole directory, unless the operator keeps files there.</summary>
    private static string[] KeysIn(string pki)
    {
        string[] all = Entries(pki, "*");
        string[] own = [.. all.Where(static path => Path.GetFileName(path) is MachineLayout.Staged or MachineLayout.Switch || PkiDirectory.IsOwn(Path.GetFileName(path)))];

        // Without a configuration, the mark tells a repeated command that the rest is Tenet's.
        return own.Length == all.Length && !WrittenPaths.IsMountPoint(pki) ? [pki] : [.. own.OrderBy(static path => Path.GetFileName(path) == MachineLayout.Mark)];
    }

    /// <summary>The directories may hold other things, so only a member's own names count.</summary>
    private static IEnumerable<string> DataOf(MemberOptions member)
    {
        if (!Path.IsPathRooted(member.DataDirectory) || !Path.IsPathRooted(member.EffectiveWalDirectory))
            throw new IOException("cannot tell where the data is: write data-dir and wal-dir into the configuration as absolute paths");
        MemberFiles files = new(OsFileSystem.Instance, member);
        IEnumerable<string> beside = Entries(member.DataDirectory, "*").Where(static path => DataFiles.IsOwn(Path.GetFileName(path)));
        return [.. files.SeparateLog?.OwnPaths ?? [], .. FormerLogs(member), .. files.Paths, .. beside];
    }

    /// <summary>Older releases have set a log aside by renaming its directory, with all that was in it.</summary>
    private static IEnumerable<string> FormerLogs(MemberOptions member)
    {
        if (member.WalDirectory?.TrimEnd('/') is not { } log)
            yield break;
        foreach (string former in Entries(Path.GetDirectoryName(log), $"{Path.GetFileName(log)}.damaged-*").Append(log + ".removed"))
        {
            string[] own = [.. new LogDirectory(OsFileSystem.Instance, former).OwnPaths];
            foreach (string path in own.Length > 0 && own.Length == Entries(former, "*").Length ? [former] : own)
                yield return path;
        }
    }

    /// <summary>The pattern <c>name.*</c> also finds <c>name</c>.</summary>
    public static string[] Entries(string? directory, string pattern) =>
        Directory.Exists(directory) ? [.. Directory.GetFileSystemEntries(directory, pattern).Order(StringComparer.Ordinal)] : [];

    private static void Check(Installation installation, string[] paths, Invocation invocation)
    {
        if (installation.IsInUse || installation.Place.IsDatabaseOpen)
        {
            string how = installation.Service is null ? "" : " with 'systemctl stop tenet'";
            throw new IOException($"nothing was deleted, because the member runs. Remove it with 'tenetctl member remove'. If its whole cluster is to end, stop it{how}");
        }

        Machine machine = installation.Machine;
        if (machine.Options.Archive is DirectoryStore archive && paths.FirstOrDefault(path => Path.GetRelativePath(path, archive.Place).Split('/', '\\')[0] != "..") is { } around)
            throw new IOException($"nothing was deleted, because the archive lies in {around}. Move it away, and change backup-url");
        if (machine.Files.Record is { Machines.Count: > 1 } && StoredVerdict.Read(machine.Files).Standing == Standing.Member)
            invocation.Console.Out.Line($"{installation.Member.Name} may still be a member. If so, run 'tenetctl member remove' on another machine.");
        if (machine.Options.Archive is { } kept)
            invocation.Console.Out.Line($"The archive at {kept.Place} stays. Only a copy of {MachineLayout.ArchiveKeys} opens it.");
    }

    private static void Delete(string path)
    {
        OsFileSystem.Instance.DeleteDirectory(path);
        OsFileSystem.Instance.DeleteFile(path);
        OsFileSystem.Instance.SyncDirectory(Path.GetDirectoryName(path)!);
    }
}
