using System.Security.Cryptography;
using System.Text;
using Tenet.App.Machines;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Offline.Commands;
using Tenet.Offline.Plans;
using Tenet.Server;
using Tenet.Server.Features.Pki;
using Tenet.Server.Plans;

namespace Tenet.App.Setup;

/// <summary><c>tenet init</c>.</summary>
internal sealed class InitCommand(FlagSet flags, MemberRunner runMember)
{
    private const int KeyBytes = 32;

    private readonly SetupFlags _setup = new(flags);
    private readonly RestoreFlags _source = new(flags);
    private readonly List<string> _remarks = [];

    public static Command Create(MemberRunner runMember)
    {
        Command command = new("init", "Founds a cluster with TLS and users on this machine")
        {
            Description = $"""
                Founds a cluster with TLS and users on this machine, and prints the token with which other machines join it.

                It makes a CA, the user root, the key of the archive and a configuration file, and starts tenet.service. Without that service
                the member runs in the foreground. The command can be repeated, and never overwrites data. On any machine that is set up,
                it applies new flags, such as --host or --backup-url, and restarts the service for them.

                --restore and --snapshot replace a lost cluster, with its CA. With --copy they make a second cluster, which has only the data, users
                and quotas of the first. Beside --copy --restore, --backup-url and --backup-key-file name the archive that is read.

                {SetupFlags.MoreFlags} Machines that join take them over.
                """,
            Example = "tenet init --backup-url file:///mnt/backup --backup-retention 30d\ntenet init --restore latest --backup-url file:///mnt/backup --backup-key-file backup.keys",
            Group = CommandGroups.Machines,
            CheckArguments = static arguments => arguments.Count > 0 ? "init takes no arguments" : null,
        };
        command.Run = new InitCommand(command.Flags, runMember).RunAsync;
        return command;
    }

    private async Task<int> RunAsync(Invocation invocation)
    {
        using Installation installation = new(_setup);
        RestoreRequest? restore = _source.Request(_setup);
        byte[]? keys = _source.KeysToKeep();
        installation.Open(OwnAddress.Find, getsData: restore is not null);
        if (restore is not null)
            RequireRestorable(installation, restore, keys);
        else if (installation.HasLog && !installation.IsConfigured)
            throw new IOException("a restore was interrupted on this machine: repeat that command");

        if (_source.IsCopy && installation.IsConfigured)
        {
            installation.OpenAnew(OwnAddress.Find);
            _remarks.Add($"This machine's former settings are in {installation.ConfigurationPath}{Installation.BeforeCopy}.");
        }

        bool movesEmpty = installation.Moves && !installation.HasLog;
        if (movesEmpty && restore is null && !installation.IsFounding)
            throw new IOException("this machine has no data, so its cluster must admit the new address: give these flags to 'tenet join'");

        // A configured machine that has lost its data must get it from its peers. A cluster that has never started is founded again at its new address.
        if (!installation.IsConfigured || restore is not null || movesEmpty)
        {
            await using FileStream? snapshot = restore is SnapshotRequest given ? File.OpenRead(given.File) : null;
            await installation.WriteAsync(() => FoundAsync(installation, restore, keys, snapshot, invocation), invocation.Cancellation);
        }
        else
        {
            if (keys is not null && !_source.Keys.Ids.All(installation.Machine.Files.Keys.Has))
                invocation.Console.Error.Line($"warning: --backup-key-file is not used. This machine keeps the keys in {installation.Machine.Files[MachineLayout.ArchiveKeys]}");
            await installation.UpdateAsync([], invocation.Cancellation);
        }

        string remarks = string.Concat(_remarks.Select(static remark => remark + "\n"));
        return await new FirstStart(installation, _setup, invocation, runMember).RunAsync(remarks + NextSteps(installation.Machine) + WhatToKeep(installation.Machine));
    }

    private static void RequireRestorable(Installation installation, RestoreRequest restore, byte[]? keys)
    {
        if (restore is ArchiveRequest { Source: null } && installation.Machine.Options.Archive is null)
            throw new CommandException(ExitCode.BadArguments, "--restore needs --backup-url, the address of the archive");
        if (restore is ArchiveRequest { Source: null } && keys is null && !installation.IsConfigured)
            throw new CommandException(ExitCode.BadArguments, "--restore needs --backup-key-file, your copy of the cluster's backup.keys");

        // The data of an interrupted restore has served nobody, and is made again.
        if (installation.HasLog && !installation.IsFounding)
        {
            throw new IOException(
                $"nothing was restored, because this machine has data. 'tenet init' alone starts it. To replace it, stop all members and move {installation.Member.MemberDirectory} away. "
                + "After a drill, run 'tenet reset' before the next --copy");
        }
    }

    private async Task FoundAsync(Installation installation, RestoreRequest? restore, byte[]? keys, FileStream? snapshot, Invocation invocation)
    {
        PkiDirectory files = installation.Machine.Files;
        bool hadKeys = files.Read(MachineLayout.ArchiveKeys) is not null;
        string copy = Path.Combine(installation.Member.DataDirectory, $"{DataFiles.RestoreSource}.given");
        try
        {
            ArchiveAccess.Require(installation.Machine.Options.Archive, invocation.Cancellation);
            if (_source.IsCopy)
                Forget(files);
            StoreKeys(files, keys);
            if (restore is SnapshotRequest given)
                restore = given with { File = await CopyAsync(snapshot!, copy) };
            ILog log = restore is null ? NoLog.Instance : OfflineCommands.Log(invocation);
            Founding founding = new(installation, _source.IsCopy ? new CopyRequest(restore!) : restore, log) { AssumesStopped = _source.AssumesStopped };
            await founding.RunAsync(invocation.Cancellation);
            _remarks.AddRange(founding.Remarks);
        }
        catch (IOException refused) when (refused.InnerException is ArchiveException or CommandException)
        {
            // A copy would not find that state either.
            throw new IOException($"{refused.Message}. --restore takes a time, a revision or a point, and 'tenetutl backup list' shows what the archive has", refused);
        }
        catch (Exception refused) when (refused is IOException or CryptographicException && restore is not null && !_source.IsCopy && !refused.Message.Contains("--copy", StringComparison.Ordinal))
        {
            throw new IOException($"{refused.Message.TrimEnd('.')}. For a drill, or to get the data under a new CA and key, add --copy", refused);
        }
        finally
        {
            File.Delete(copy);

            // A restore that was refused leaves no key of production on this machine.
            if (keys is not null && !hadKeys && files.Read(MachineLayout.Mark) is null)
                File.Delete(files[MachineLayout.ArchiveKeys]);
        }
    }

    /// <summary>A copy has nothing of the cluster that was here. Only a key that was in use is kept aside, because it may be the last one of an archive.</summary>
    private static void Forget(PkiDirectory files)
    {
        const string KeptKeys = $"{MachineLayout.ArchiveKeys}.";
        if (files.Read(MachineLayout.Mark) is not null && files.Read(MachineLayout.ArchiveKeys) is { } used)
            files.Write($"{KeptKeys}{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()}", used);
        foreach (string file in Directory.GetFiles(files[""]).Where(static file => !Path.GetFileName(file).StartsWith(KeptKeys, StringComparison.Ordinal)))
            File.Delete(file);
    }

    /// <summary>A key is in use once there is a mark. Before that it is from an earlier attempt, and may be wrong or another cluster's.</summary>
    private static void StoreKeys(PkiDirectory files, byte[]? keys)
    {
        byte[]? stored = files.Read(MachineLayout.ArchiveKeys);
        if (stored is not null && keys is not null && files.Mark is not null && !stored.SequenceEqual(keys))
        {
            throw new IOException(
                $"{files[MachineLayout.ArchiveKeys]} has other keys, and is never overwritten. Leave --backup-key-file out, or add its keys to that file. After a drill, run 'tenet reset'");
        }

        files.Write(MachineLayout.ArchiveKeys, keys ?? stored ?? Encoding.ASCII.GetBytes(Convert.ToBase64String(SecureRandom.Bytes(KeyBytes)) + "\n"));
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
