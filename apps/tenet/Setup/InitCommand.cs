using System.Text;
using Tenet.App.Machines;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Offline.Commands;
using Tenet.Offline.Plans;
using Tenet.Server.Pki;
using Tenet.Server.Plans;

namespace Tenet.App.Setup;

/// <summary><c>tenet init</c>.</summary>
internal sealed class InitCommand(FlagSet flags, MemberRunner runMember)
{
    private const int KeyBytes = 32;

    /// <summary>etcd's advice: clients may have seen revisions that a snapshot does not have.</summary>
    private const ulong SnapshotBump = 1_000_000_000;

    private readonly SetupFlags _setup = new(flags);
    private readonly Flag<string> _keyFile = flags.Text("backup-key-file", "", "file with the key of the archive and of the CA, as it was kept (default: a new key)");
    private readonly Flag<string> _moment = flags.Text("restore", "", "make the cluster from the archive: latest, a time, a revision or a point");
    private readonly Flag<string> _snapshot = flags.Text("snapshot", "", "make the cluster from this snapshot of etcd or Tenet");

    public static Command Create(MemberRunner runMember)
    {
        Command command = new("init", "Founds a cluster with TLS and users on this machine")
        {
            Description = $"""
                Founds a cluster with TLS and users on this machine, and prints the token with which other machines join it.

                It makes a CA, the user root, the key of the archive and a configuration file, and starts tenet.service. Without that service
                the member runs in the foreground. The command can be repeated, and never overwrites data. On any machine that is set up,
                it applies new flags, such as --host or --backup-url, and restarts the service for them.

                {SetupFlags.MoreFlags} Machines that join take them over.
                """,
            CheckArguments = static arguments => arguments.Count > 0 ? "init takes no arguments" : null,
        };
        command.Run = new InitCommand(command.Flags, runMember).RunAsync;
        return command;
    }

    private async Task<int> RunAsync(Invocation invocation)
    {
        RestoreRequest? restore = Request();
        byte[]? keys = GivenKeys();
        using Installation installation = new(_setup);
        installation.Open(OwnAddress.Find, getsData: restore is not null);
        if (restore is not null)
            RequireRestorable(installation, restore, keys);
        else if (installation.HasLog && !installation.IsConfigured)
            throw new IOException("a restore was interrupted on this machine: repeat that command");

        bool movesEmpty = installation.Moves && !installation.HasLog;
        if (movesEmpty && restore is null && !installation.IsFounding)
            throw new IOException("this machine has no data, so its cluster must admit the new address: give these flags to 'tenet join'");

        // A configured machine that has lost its data must get it from its peers. A cluster that has never started is founded again at its new address.
        if (!installation.IsConfigured || restore is not null || movesEmpty)
        {
            await using FileStream? snapshot = _snapshot.IsGiven ? File.OpenRead(_snapshot.Value) : null;
            await installation.WriteAsync(() => FoundAsync(installation, restore, keys, snapshot, invocation), invocation.Cancellation);
        }
        else
        {
            if (keys is not null && !ArchiveKeys.Read(OsFileSystem.Instance, _keyFile.Value).Ids.All(installation.Machine.Files.Keys.Has))
                invocation.Console.Error.Line($"warning: --backup-key-file is not used. This machine keeps the keys in {installation.Machine.Files[MachineLayout.ArchiveKeys]}");
            await installation.UpdateAsync([], invocation.Cancellation);
        }

        return await new FirstStart(installation, _setup, invocation, runMember).RunAsync(NextSteps(installation.Machine) + WhatToKeep(installation.Machine));
    }

    private RestoreRequest? Request()
    {
        if (_moment.IsGiven && _snapshot.IsGiven)
            throw new CommandException(ExitCode.BadArguments, "give either --restore or --snapshot");

        // A script's unset variable must not found an empty cluster.
        if (_moment is { IsGiven: true, Value: "" } || _snapshot is { IsGiven: true, Value: "" })
            throw new CommandException(ExitCode.BadArguments, "--restore needs a moment such as latest, and --snapshot a file");
        if (_snapshot.IsGiven)
            return new SnapshotRequest(_snapshot.Value, SnapshotBump, Replaces: 0);
        return _moment.IsGiven ? new ArchiveRequest(_moment.Value, Replaces: 0) : null;
    }

    private byte[]? GivenKeys() => ArchiveKeys.Read(OsFileSystem.Instance, _keyFile.Value) == ArchiveKeys.None ? null : File.ReadAllBytes(_keyFile.Value);

    private static void RequireRestorable(Installation installation, RestoreRequest restore, byte[]? keys)
    {
        if (restore.IsFromArchive && (installation.Machine.Options.Archive is null || (keys is null && !installation.IsConfigured)))
            throw new CommandException(ExitCode.BadArguments, "--restore needs --backup-url, and as --backup-key-file the key that was kept");

        // The data of an interrupted restore has served nobody, and is made again.
        if (installation.HasLog && !installation.IsFounding)
        {
            throw new IOException(
                $"nothing was restored, because this machine has data. 'tenet init' alone starts it. To replace it, stop all members and move {installation.Member.MemberDirectory} away");
        }
    }

    private static async Task FoundAsync(Installation installation, RestoreRequest? restore, byte[]? keys, FileStream? snapshot, Invocation invocation)
    {
        PkiDirectory files = installation.Machine.Files;
        ArchiveAccess.Require(installation.Machine.Options.Archive, invocation.Cancellation);

        // A key is in use once there is a mark. Before that it may be a wrong one from an earlier attempt.
        byte[]? stored = files.Read(MachineLayout.ArchiveKeys);
        if (stored is not null && keys is not null && files.Mark is not null && !stored.SequenceEqual(keys))
            throw new IOException($"{files[MachineLayout.ArchiveKeys]} has other keys, and is never overwritten. Leave --backup-key-file out, or add its keys to that file");
        files.Write(MachineLayout.ArchiveKeys, keys ?? stored ?? Encoding.ASCII.GetBytes(Convert.ToBase64String(SecureRandom.Bytes(KeyBytes)) + "\n"));
        string copy = Path.Combine(installation.Member.DataDirectory, "member.restoring-db.given");
        try
        {
            if (restore is SnapshotRequest given)
                restore = given with { File = await CopyAsync(snapshot!, copy) };
            await new Founding(installation, restore, restore is null ? NoLog.Instance : OfflineCommands.Log(invocation)).RunAsync(invocation.Cancellation);
        }
        finally
        {
            File.Delete(copy);
        }
    }

    /// <summary>The service's user makes the data, and may not open root's snapshot.</summary>
    private static async Task<string> CopyAsync(FileStream snapshot, string path)
    {
        OsFileSystem.Instance.Open(path, FileOpenMode.Truncate, FileAccess.ReadWrite).Dispose();
        await using FileStream copy = File.OpenWrite(path);
        await snapshot.CopyToAsync(copy);
        return path;
    }

    private static string NextSteps(Machine machine)
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        if (machine.Files.Record is not { } record || record.Tokens.FirstOrDefault(token => token.Expires > now) is not { } valid)
            return "\nTo add a machine, get a token with 'tenetctl token create'.\n";
        string token = JoinToken.Of(valid, record, machine.Files.Keys).Text;
        return $"""

            Run this on each other machine within {Math.Ceiling((valid.Expires - now) / 60.0)} minutes. The token gives full access, so keep it secret:

              tenet join {(token.Contains('[') ? $"'{token}'" : token)}

            """;
    }

    private static string WhatToKeep(Machine machine)
    {
        string keep = $"\nKeep a copy of {machine.Files[MachineLayout.ArchiveKeys]} away from these machines.";
        return machine.Options.Archive is { } archive
            ? $"{keep} With it and the archive at {archive.Place},\n'tenet init --restore' brings back everything: keys, users, the CA and the settings.\n"
            : $"{keep} With it and a snapshot,\n'tenet init --snapshot' brings back everything. For a continuous backup, run 'tenet init --backup-url URL' on each machine.\n";
    }
}
