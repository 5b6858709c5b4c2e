using System.Text;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Hashes;

namespace Tenet.App.Setup;

/// <summary>
/// Keeps the service's files from before a change until the service has shown that it works with the new ones. The copies are durable before
/// the first file changes. So the next command finishes the check of one that was killed.
/// </summary>
internal static class ServiceChange
{
    public const string DirectoryName = "before-change";

    private const string Kept = $"{MachineLayout.SystemDirectory}/{DirectoryName}";
    private const string Unfinished = $"{Kept}.new";
    private const string BackupNote = $"{Kept}/concerns-backup";

    /// <summary>The hash of the new files. It is missing while they are written or taken back.</summary>
    private const string Seal = $"{Kept}/changed-to";

    /// <summary>True if a change can be taken back. What a person has edited since then is never undone.</summary>
    public static bool IsOpen => Directory.Exists(Kept) && (!File.Exists(Seal) || File.ReadAllText(Seal) == Hash());

    /// <summary>True if the change stands only when the service has written to its archive.</summary>
    public static bool ConcernsBackup => IsOpen && File.Exists(BackupNote);

    private static IEnumerable<string> Files =>
        ServiceVariables.FileNames.Append(MachineLayout.Configuration).Select(static name => Path.Combine(MachineLayout.SystemDirectory, name)).Append(SystemdService.DropIn);

    /// <summary>If an earlier change is still open, its copies stay: they are the last files that worked.</summary>
    public static void Begin(bool concernsBackup)
    {
        if (!IsOpen)
        {
            Close();
            OsFileSystem.Instance.CreateDirectory(Unfinished);
            foreach (string file in Files.Where(File.Exists))
                Copy(file, Path.Combine(Unfinished, Path.GetFileName(file)));
            OsFileSystem.Instance.SyncDirectory(Unfinished);
            Rename(Unfinished, Kept);
        }

        DurableName.Delete(OsFileSystem.Instance, Seal);
        if (concernsBackup)
            WholeFile.Write(OsFileSystem.Instance, BackupNote, []);
    }

    /// <summary>Notes that all new files are in place.</summary>
    public static void Complete()
    {
        if (IsOpen)
            WholeFile.Write(OsFileSystem.Instance, Seal, Encoding.ASCII.GetBytes(Hash()));
    }

    /// <summary>Lets the present files stand. Some copies without the others would be taken for files that did not exist, so all go at once.</summary>
    public static void Close()
    {
        OsFileSystem.Instance.DeleteDirectory(Unfinished);
        if (!Directory.Exists(Kept))
            return;
        Rename(Kept, Unfinished);
        OsFileSystem.Instance.DeleteDirectory(Unfinished);
    }

    /// <summary>Stops the service, and puts the former files back.</summary>
    public static void RollBack()
    {
        SystemdService.Stop();
        DurableName.Delete(OsFileSystem.Instance, Seal);
        foreach (string file in Files)
        {
            string copy = Path.Combine(Kept, Path.GetFileName(file));
            if (!File.Exists(copy))
            {
                DurableName.Delete(OsFileSystem.Instance, file);
                continue;
            }

            string target = (File.Exists(file) ? File.ResolveLinkTarget(file, returnFinalTarget: true)?.FullName : null) ?? file;
            Copy(copy, target + ".new");
            Rename(target + ".new", target);
        }

        SystemdService.Run("systemctl", "daemon-reload");
        Close();
    }

    /// <summary>.NET can copy neither a file's owner nor its ACL.</summary>
    private static void Copy(string from, string to)
    {
        SystemdService.Run("cp", "-p", from, to);
        using IFile copy = OsFileSystem.Instance.Open(to, FileOpenMode.Existing, FileAccess.Read);
        copy.Sync();
    }

    private static void Rename(string from, string to) => DurableName.Rename(OsFileSystem.Instance, from, to);

    private static string Hash() => string.Join('\n', Files.Select(static file => File.Exists(file) ? Convert.ToHexString(Sha256.Of(File.ReadAllBytes(file))) : ""));
}
