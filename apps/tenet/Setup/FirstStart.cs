using System.Diagnostics;
using Tenet.App.Machines;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Server;

namespace Tenet.App.Setup;

/// <summary>Starts the member of a machine that is set up: as the service if there is one, and otherwise in this process.</summary>
internal sealed class FirstStart(Installation installation, SetupFlags flags, Invocation invocation, MemberRunner runMember)
{
    private const string MendBackup = "Mend that and repeat this command, or go on without a backup: tenet init --backup-url \"\"";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan FoundingWaitMax = TimeSpan.FromSeconds(30);

    private readonly bool _founds = installation.IsFounding;

    /// <summary>A founder waits for no other machine. Until it has a log, only its archive or its disk can be in the way.</summary>
    private bool IsYetToFound => _founds && installation.Service is not null && !installation.Place.HasLog;

    private OwnMember Own => new(installation.Machine, invocation.Cancellation);

    /// <summary>True if this command sets the backup up. Any other lets a member start while its archive is away.</summary>
    private bool SetsUpBackup => !installation.IsConfigured || flags.Given().ContainsKey("backup-url") || (installation.Service is not null && ServiceChange.ConcernsBackup);

    /// <summary>The record is read anew, because the member writes it.</summary>
    private bool HasNewAddress => new PkiDirectory(installation.Machine.Files[""]).Record?.Machines.All(machine => machine.PeerUrl != installation.Machine.PeerUrl) == true;

    /// <param name="more">What to print once the member serves.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(string more)
    {
        installation.Finish();
        if (installation.IsConfigured)
            Print(string.Concat(installation.Changes.Select(static change => $"Changed {change}\n")));
        MemberOptions member = installation.Member;
        if (!OwnAddress.IsOwn(EtcdUrl.Parse(member.AdvertisePeerUrls[0]).Host))
            Warn($"warning: {member.AdvertisePeerUrls[0]} is no address of this machine. Unless NAT leads it here, nobody will reach this member");
        if (installation is { Service: not null, Machine.Options.Archive: S3Store } && ServiceVariables.HasSession)
            Warn("warning: the credentials with AWS_SESSION_TOKEN expire, so they are not saved. The service needs a role of the machine, or keys that last");
        bool runsAlready = flags.Starts && installation.Service is null && await Own.HasItsPlaceAsync();
        if (runsAlready && installation.UsesObjectStore)
            Warn("warning: the member keeps the credentials with which it was started. To change them, stop it, and repeat this command");
        else if (installation.Machine.Options.Archive is AzureStore && new AzureVariables(Environment.GetEnvironmentVariable).SasExpiry is { } expiry)
            Warn($"warning: the SAS expires at {expiry.UtcDateTime:s}Z, and the backup stops then. Run 'tenet init' with a new one before, or use a managed identity");
        string settings = $"Its settings are in {installation.ConfigurationPath}.";
        if (flags.Directory != MachineLayout.SystemDirectory)
            settings += $" For tenetctl, set {MachineLayout.Variable} to {flags.Directory}.";
        if (!flags.Starts)
        {
            string start = installation.Service is null ? "'tenet --config-file' and that file" : $"'systemctl {(SystemdService.IsOutdated ? "restart" : "start")} tenet'";
            if (installation is { Service: not null, Machine.Options.Archive: not null } && SetsUpBackup)
                Warn("warning: the service has not tried its archive. 'tenet init' starts it, and checks that");
            Print($"{member.Name} is set up. {settings}\nStart it with {start}. 'tenetctl console' then shows it in a browser.\n{more}");
            return ExitCode.Success;
        }

        string serves = $"{member.Name} serves at {member.AdvertiseClientUrls[0]}. {settings}\nFor the console in a browser, run 'tenetctl console'.\n";
        if (runsAlready)
        {
            Print($"{member.Name} runs already. {settings}\n{more}");
            return ExitCode.Success;
        }

        if (installation.IsInUse)
            throw new Refusal.StillRuns().ToException();
        if (installation.Service is null)
        {
            Task<int> running = runMember(["--config-file", installation.ConfigurationPath]);
            if (!await BecomesReadyAsync(() => running.IsCompleted))
                return await running;
            if (SetsUpBackup && await ArchiveObstacleAsync() is { } obstacle)
                Warn($"warning: {member.Name} has no backup, because {obstacle}");
            string variables = installation.UsesObjectStore ? ", and with this shell's variables for the archive" : "";
            Print($"{serves}There is no tenet.service, so it runs until this command ends. To start it again, run 'tenet --config-file' with that file{variables}.\n{more}");
            return await running;
        }

        if (SystemdService.IsOutdated)
        {
            Print(SystemdService.HasEnded ? "" : "Restarting tenet.service.\n");
            SystemdService.Stop();
        }

        await StartServiceAsync();
        Print(serves + more);
        return ExitCode.Success;
    }

    /// <summary>A member that only waits for its cluster says nothing about a change, which then stays open for the next command.</summary>
    private async Task StartServiceAsync()
    {
        SystemdService.Start();
        if (!await BecomesReadyAsync(static () => SystemdService.HasEnded))
        {
            // The files are read anew, because the member has written them.
            if (StoredVerdict.Read(new PkiDirectory(installation.Machine.Files[""])) is { Standing: not Standing.Member } verdict)
                throw new IOException(verdict.Reason);
            if (IsYetToFound && !SystemdService.HasEnded)
                throw new IOException($"the service cannot found the cluster: {await Own.ProblemAsync()}. {Hint()}{MendBackup}");
            string lines = $"{Hint()}The end of 'journalctl -u tenet' is:\n{SystemdService.LastLines()}";
            throw SystemdService.HasEnded && ServiceChange.IsOpen
                ? await RollBackAsync($"the member does not start with the new settings. {lines}")
                : new IOException($"the member does not serve. Repeat this command to wait again. {lines}");
        }

        string? obstacle = await ArchiveObstacleAsync();
        if (obstacle is not null && ServiceChange.ConcernsBackup)
            throw await RollBackAsync($"the service cannot write its backup: {obstacle}. {Hint()}");
        ServiceChange.Close();
        if (obstacle is null)
            return;
        string lack = $"{installation.Member.Name} serves, but cannot write its backup: {obstacle}. {Hint()}";
        if (SetsUpBackup)
            throw new IOException(lack + MendBackup);
        Warn($"warning: {lack}".TrimEnd());
    }

    private async Task<IOException> RollBackAsync(string reason)
    {
        ServiceChange.RollBack();
        if (installation.ReleaseArchive is { } release)
            await installation.AsMemberAsync(release);
        SystemdService.Start();
        installation.Reopen();
        string state = await BecomesReadyAsync(static () => SystemdService.HasEnded) ? "and the member serves with them" : "but the member does not serve with them either";
        return new IOException($"the former settings are back, {state}. Cause: {reason.TrimEnd()}");
    }

    private static string Hint() => string.Concat(ServiceVariables.OutOfSight.Select(static name =>
        $"The service cannot see /root, /home and /tmp, so move the file of {name}, or give that variable an empty value. "));

    /// <summary>A new writer's first copy may fail although a small object was written, so the member is asked again if that copy is late.</summary>
    /// <returns>The member's reason why it cannot write to its archive; null if it has written, or has none.</returns>
    private async Task<string?> ArchiveObstacleAsync()
    {
        if (installation.Machine.Options.Archive is null)
            return null;
        string? obstacle = await Own.ArchiveObstacleAsync();
        if (obstacle is not null || !SetsUpBackup || await Own.AwaitFirstBackupAsync(isAlone: _founds))
            return obstacle;
        obstacle = await Own.ArchiveObstacleAsync();
        if (obstacle is null)
            Warn("The first backup is not finished yet. 'tenetctl backup status' says when it is.");
        return obstacle;
    }

    private void Print(string text)
    {
        invocation.Console.Out.Write(text);
        invocation.Console.Out.Flush();
    }

    private void Warn(string line)
    {
        invocation.Console.Error.Line(line);
        invocation.Console.Error.Flush();
    }

    private async Task<bool> BecomesReadyAsync(Func<bool> hasEnded)
    {
        Stopwatch waited = Stopwatch.StartNew();
        for (TimeSpan reportAt = ReportInterval; !hasEnded() && waited.Elapsed < (IsYetToFound ? FoundingWaitMax : WaitMax); await Task.Delay(Pause, invocation.Cancellation))
        {
            // The member logs each failed check as an error, so it is asked only when it should pass, or for a report.
            if (waited.Elapsed < reportAt && !await Own.HasItsPlaceAsync())
                continue;
            if (await Own.ProblemAsync() is not { } problem)
            {
                await AwaitRecordedAsync();
                return true;
            }

            if (waited.Elapsed < reportAt)
                continue;
            Warn($"waiting: {problem}");
            if (reportAt == ReportInterval && HasNewAddress)
                Warn($"If the other machines have new addresses too, run this on each: tenet init --host ITS_ADDRESS --peer {EtcdUrl.Parse(installation.Machine.PeerUrl).Address}");
            reportAt += ReportInterval;
        }

        return false;
    }

    /// <summary>A move is complete when the record has it. Before that, tokens name the former address, and a disk that boots there counts as the member.</summary>
    private async Task AwaitRecordedAsync()
    {
        for (Stopwatch waited = Stopwatch.StartNew(); HasNewAddress && waited.Elapsed < ReportInterval;)
            await Task.Delay(Pause, invocation.Cancellation);
    }
}
