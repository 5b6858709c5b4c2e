using System.ComponentModel;
using System.Diagnostics;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Offline.Archives;
using Tenet.Offline.Commands;
using Tenet.Offline.Output;
using Tenet.Offline.Snapshots;

namespace Tenet.Utl.Backups;

/// <summary><c>backup serve</c>: runs <c>tenet</c> as a read-only member on a directory that was restored for it, and deletes the directory afterwards.</summary>
internal static class BackupServing
{
    private const string Program = "tenet";
    private const string SameUserOnly = "--same-user-only";

    public static Command Create(BackupFlags flags)
    {
        Command command = new("serve", "Serves a past state to any client of etcd, read-only, on loopback, and only to your Unix user")
        {
            Example = "tenetutl backup serve --at 2d --backup-url file:///mnt/backup",
        };
        Flag<string> at = command.Flags.Text("at", "", BackupFlags.MomentHelp);
        Flag<string> url = command.Flags.Text("listen-client-urls", "http://127.0.0.1:22379", "Where clients find it");
        Flag<bool> others = command.Flags.Switch("allow-other-users", false, "Serve every Unix user of this machine; needed on systems other than Linux");
        command.Run = invocation => flags.RunAsync(invocation, async (archive, ending) =>
        {
            string[] guards = Guards(url.Value, others.Value);
            string directory = Directory.CreateTempSubdirectory("tenet-backup-").FullName;
            try
            {
                ArchivedState restored = await RestoreAsync(invocation, flags.Files, archive, ArchiveMoment.Target(at.Value), Path.Combine(directory, "data"));
                BackupFlags.Tell(invocation, "point", restored.Point);
                return await ServeAsync(invocation, directory, url.Value, guards, restored.State, ending);
            }
            finally
            {
                Directory.Delete(directory, recursive: true);
            }
        });
        return command;
    }

    /// <summary>The flags that keep other users and the pages of other sites from the decrypted data.</summary>
    /// <exception cref="CommandException">The data cannot be protected at this address or on this system.</exception>
    private static string[] Guards(string url, bool allowsOthers)
    {
        // The member reads a comma as the start of another address.
        if (url.Contains(',', StringComparison.Ordinal) || !Uri.TryCreate(url, UriKind.Absolute, out Uri? address) || !address.IsLoopback)
        {
            throw new CommandException(
                ExitCode.BadArguments,
                $"--listen-client-urls is {url}: a backup is served on loopback only, such as http://127.0.0.1:22379. "
                + "For other machines, use an SSH tunnel, or run \"backup restore\" and then \"tenet --read-only\" with client certificates");
        }

        if (!allowsOthers && !OperatingSystem.IsLinux())
            throw new CommandException(ExitCode.BadArguments, "only Linux tells which user a connection is of. If all users of this machine may read the backup, add --allow-other-users");

        // No browser reaches a socket file, and its clients invent a host name.
        bool isSocketFile = address.Scheme.StartsWith("unix", StringComparison.Ordinal);
        string[] pages = isSocketFile
            ? ["--cors", "http://localhost:0"]
            : ["--cors", $"http://{address.Host}:{address.Port}", "--host-whitelist", $"localhost,127.0.0.1,::1,{address.IdnHost}"];
        return allowsOthers ? pages : [.. pages, SameUserOnly];
    }

    private static Task<ArchivedState> RestoreAsync(Invocation invocation, IFileSystem files, ArchiveReader archive, ArchiveTarget target, string data) =>
        BackupRestore.WithDatabaseAsync(files, data, async database =>
        {
            using ProgressLine progress = new(invocation.Console);
            ArchivedState state = new MomentResolver(archive, database, progress).Build(target);
            RestoreOptions options = new() { Snapshot = database, DataDirectory = data, SkipHashCheck = true, RevisionBump = 0 };
            await new SnapshotRestore(files, OfflineCommands.Log(invocation), progress).RunAsync(options);
            return state;
        });

    /// <summary>Serves until the user ends the command.</summary>
    private static async Task<int> ServeAsync(Invocation invocation, string directory, string url, string[] guards, ArchivePoint restored, CancellationToken ending)
    {
        using Process member = Start(directory, url, guards);
        try
        {
            invocation.Console.Out.Line($"{restored} is served at {url}, read-only{(guards.Contains(SameUserOnly) ? $", to the Unix user {Environment.UserName} only" : "")}; end with Ctrl+C");
            invocation.Console.Out.Flush();
            await member.WaitForExitAsync(ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return ending.IsCancellationRequested ? ExitCode.Success : ExitCode.Error;
        }
        finally
        {
            // The directory is deleted anyway.
            member.Kill();
            await member.WaitForExitAsync(CancellationToken.None);
        }
    }

    private static Process Start(string directory, string url, string[] guards)
    {
        string[] arguments =
        [
            "--data-dir", Path.Combine(directory, "data"), "--read-only", "--listen-client-urls", url, "--advertise-client-urls", url,
            "--listen-peer-urls", $"unix://{directory}/peers:0", "--log-level", "error", .. guards,
        ];
        ProcessStartInfo start = new(Programs.OfTenet(Program), arguments);

        // These configure the real member. With them the program might start that one instead.
        foreach (string name in start.Environment.Keys.Where(static name => name.StartsWith("ETCD_", StringComparison.Ordinal)).ToArray())
            start.Environment.Remove(name);
        try
        {
            return Programs.Start(start);
        }
        catch (Win32Exception failure)
        {
            throw new CommandException(ExitCode.Error, $"cannot start {Program}: {failure.Message}. It has to be beside this program or in $PATH", failure);
        }
    }
}
