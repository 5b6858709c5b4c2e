using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Offline;
using Tenet.Offline.Commands;
using Tenet.Offline.Space;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc;
using Tenet.Utl.Hashing;

namespace Tenet.Utl.Commands;

/// <summary><c>usage</c>. The file is opened for reading only.</summary>
internal static class SpaceCommand
{
    public static Command Create(IFileSystem files, GlobalFlags globals)
    {
        Command command = new("usage <snapshot file or data-dir> [prefix]", "Shows which prefixes and keys take the space and get the writes")
        {
            Description = $"""
                Shows keys, bytes and writes for each sub-prefix, and the largest and most rewritten keys. It changes nothing. In a data
                directory it reads the database, which lacks the last writes if the member has crashed.

                {SpaceFlags.Columns}
                """,
            Example = "tenetutl usage backup.db /registry/",
            Group = CommandGroups.Examine,
            CheckArguments = static arguments => arguments.Count is 1 or 2 ? null : $"accepts between 1 and 2 arg(s), received {arguments.Count}",
        };
        SpaceFlags flags = new(command.Flags);
        command.Run = invocation => Task.FromResult(OfflineCommands.Guarded(() =>
        {
            string format = globals.Format("simple", "json", "table");
            SpaceRequest request = flags.RequestFor(invocation.Arguments is [_, var prefix] ? prefix : "");
            using Backend backend = Open(files, DatabaseAt(files, invocation.Arguments[0]), globals.LockTimeout);
            using MvccStore store = MvccStore.Restore(backend, NoLeases.Instance, SequentialRunner.Instance);
            new SpaceReport(StoredSpace.Count(backend, store, request), flags.IsByWrites).Write(invocation.Console.Out, asJson: format == "json");
            return ExitCode.Success;
        }));
        return command;
    }

    private static string DatabaseAt(IFileSystem files, string path)
    {
        string database = files.DirectoryExists(path) ? DataDirectory.Of(path).Database : path;
        DataDirectory.RequireFile(files, database);
        return database;
    }

    private static Backend Open(IFileSystem files, string path, TimeSpan? lockTimeout)
    {
        try
        {
            return Backend.Open(files, path, new BackendOptions { ReadOnly = true, LockTimeout = lockTimeout });
        }
        catch (TimeoutException locked)
        {
            throw new OfflineException($"{path} is in use. Ask a running member with `tenetctl usage`", locked);
        }
    }
}
