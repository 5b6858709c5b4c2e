using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Utl.Commands;

namespace Tenet.Utl.Backups;

/// <summary><c>backup</c>: the archive that <c>tenet --backup-url</c> writes. etcdutl does not have this.</summary>
internal static class BackupCommands
{
    public static Command Create(IFileSystem files, Flag<string> format)
    {
        Command group = new("backup <subcommand>", "Reads the archive of a cluster: any state in it can be restored or looked at")
        {
            Group = CommandGroups.Restore,
        };
        BackupFlags flags = new(group, files, format);
        return group.Add(
            BackupListing.Create(flags), BackupVerification.Create(flags), BackupRestore.Create(flags), BackupReading.Get(flags), BackupReading.Diff(flags), BackupServing.Create(flags));
    }
}
