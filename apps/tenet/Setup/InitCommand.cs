using Tenet.App.Machines;
using Tenet.CommandLine;
using Tenet.Foundation.Logging;
using Tenet.Offline.Commands;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Setup;

/// <summary><c>tenet init</c>. It decides, stages and switches, and then starts the member (docs/spec/setup.md).</summary>
internal sealed class InitCommand(FlagSet flags, MemberRunner runMember)
{
    private readonly SetupFlags _setup = new(flags);
    private readonly RestoreFlags _source = new(flags);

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
                A command that is refused changes no file.

                {SetupFlags.MoreFlags} Machines that join take them over.
                """,
            Example = "tenet init --backup-url file:///mnt/backup --backup-retention 30d\ntenet init --restore latest --backup-url file:///mnt/backup --backup-key-file backup.keys",
            Group = CommandGroups.Machines,
        };
        command.Run = new InitCommand(command.Flags, runMember).RunAsync;
        return command;
    }

    private async Task<int> RunAsync(Invocation invocation)
    {
        using Interruption interruption = new(invocation.Cancellation);
        using Installation installation = new(_setup);
        _source.Read(_setup);
        byte[]? keys = _source.KeysToKeep();
        installation.Open(OwnAddress.Find, isAnew: _source.Order == SetupOrder.Copy);
        ILog log = OfflineCommands.Log(invocation);

        SetupFacts facts = installation.Facts(_source.Order, keys) with { AssumesStopped = _source.AssumesStopped };
        ArchiveHandover? archive = null;
        if (SetupDecision.Of(facts) is SetupStep.ReadArchive)
        {
            installation.CreateArchive();
            await installation.AsMemberAsync(() =>
            {
                archive = ArchiveHandover.Read(installation.Machine.Options.Archive!, log, interruption.Token);
                facts = facts with { Archive = ArchiveAccess.Examine(installation.Machine.Options.Archive!, archive.Seen, interruption.Token) };
            });
        }

        List<string> remarks = [];
        switch (SetupDecision.Of(facts))
        {
            case Refusal refusal:
                throw refusal.ToException();
            case SetupStep.Update or SetupStep.Move:
                if (keys is not null && !_source.Keys.Ids.All(installation.Machine.Files.Keys.Has))
                    invocation.Console.Error.Line($"warning: --backup-key-file is not used. This machine keeps the keys in {installation.Machine.Files[MachineLayout.ArchiveKeys]}");
                await installation.UpdateAsync([], interruption.Token);
                break;
            case var step:
                Founding founding = new(installation, _source, archive, log, interruption.Token);
                await StageAsync(installation, step, founding, keys);
                await installation.SwitchAsync(interruption.Token);
                remarks = founding.Remarks;
                break;
        }

        interruption.Dispose();
        string said = string.Concat(remarks.Select(static remark => remark + "\n")) + installation.WhatIsKept();
        return await new FirstStart(installation, _setup, invocation, runMember).RunAsync(said + NextSteps(installation.Machine) + WhatToKeep(installation));
    }

    private async Task StageAsync(Installation installation, SetupStep step, Founding founding, byte[]? keys)
    {
        await using FileStream? snapshot = _source.OpenSnapshot();
        await installation.BeginAsync(step);
        await installation.AsMemberAsync(() => founding.Name(keys));
        installation.OnRefusal(founding.ReleaseArchive);
        if (step is not SetupStep.Found)
            await installation.AsMemberAsync(() => founding.RestoreAsync(snapshot));
        await installation.AsMemberAsync(founding.Certify);
        await installation.StageSettingsAsync();
        await installation.AsMemberAsync(() => founding.ClaimArchiveAsync(_setup.TakesArchive));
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

    private static string WhatToKeep(Installation installation)
    {
        string keep = $"\nKeep a copy of {installation.Machine.Files[MachineLayout.ArchiveKeys]} away from these machines.";
        return installation.ArchivePlace is { } archive
            ? $"{keep} With it and the archive at {archive},\n'tenet init --restore' brings back everything: keys, users, the CA and the settings.\n"
            : $"{keep} With it and a snapshot,\n'tenet init --snapshot' brings back everything. For a continuous backup, run 'tenet init --backup-url URL' on each machine.\n";
    }
}
