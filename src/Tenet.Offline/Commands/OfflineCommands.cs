using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Offline.Defragmentation;
using Tenet.Offline.Output;
using Tenet.Offline.Snapshots;

namespace Tenet.Offline.Commands;

/// <summary>Common parts of commands on files, and the commands that both tools have (docs/spec/api.md, 10).</summary>
internal static class OfflineCommands
{
    /// <summary>The output formats of the tools. No command supports all of them.</summary>
    public static readonly string[] Formats = ["fields", "json", "protobuf", "simple", "table"];

    /// <summary>Creates a log that writes to standard error.</summary>
    public static ConsoleLog Log(Invocation invocation) => new(invocation.Console.Error, TimeProvider.System);

    /// <summary>Runs a command and converts its failures to those of etcd's tools.</summary>
    /// <exception cref="CommandException">The command failed.</exception>
    public static int Guarded(Func<int> run)
    {
        try
        {
            return run();
        }
        catch (Exception failure) when (IsOfFiles(failure))
        {
            throw ToCommandException(failure);
        }
    }

    /// <summary>True if a failure is caused by files, and not by a bug in the program.</summary>
    public static bool IsOfFiles(Exception failure) => failure is OfflineException or IOException or UnauthorizedAccessException or TimeoutException;

    /// <summary>Converts a failure to the exception that ends the command.</summary>
    public static CommandException ToCommandException(Exception failure) => new(ExitCode.Error, FileProblem.Text(failure), failure);

    /// <summary>Gets the requested format.</summary>
    /// <exception cref="CommandException">The command does not support the format.</exception>
    public static string Format(string wanted, params ReadOnlySpan<string> supported) => supported.Contains(wanted)
        ? wanted
        : throw new CommandException(ExitCode.BadFeature, Formats.Contains(wanted) ? $"{wanted} not supported as output format" : "unsupported output format");

    /// <summary><c>snapshot status</c>.</summary>
    public static int ShowStatus(IFileSystem files, Invocation invocation, string format, TimeSpan? lockTimeout, bool asEtcd35) => Guarded(() =>
    {
        DataDirectory.RequireFile(files, invocation.RequireArgument());
        string supported = Format(format, "simple", "json", "fields", "table");
        new SnapshotStatusText(asEtcd35).Write(new SnapshotStatusReader(files, lockTimeout).Read(invocation.Arguments[0]), supported, invocation.Console.Out);
        return ExitCode.Success;
    });

    /// <summary><c>defrag --data-dir</c>.</summary>
    public static int Defragment(IFileSystem files, Invocation invocation, string directory, TimeSpan? lockTimeout) => Guarded(() =>
    {
        try
        {
            OfflineDefragmentation.Run(files, Log(invocation), DataDirectory.Of(directory), lockTimeout);
            return ExitCode.Success;
        }
        catch (Exception failure) when (IsOfFiles(failure))
        {
            throw new OfflineException($"Failed to defragment etcd data[{directory}] ({FileProblem.Text(failure)})", failure);
        }
    });
}
