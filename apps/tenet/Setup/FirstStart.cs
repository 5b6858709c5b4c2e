using System.Diagnostics;
using Tenet.App.Machines;
using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Net;
using Tenet.Server;

namespace Tenet.App.Setup;

/// <summary>Starts the member of a machine that is set up: as the service if there is one, and otherwise in this process.</summary>
internal sealed class FirstStart(Installation installation, SetupFlags flags, Invocation invocation, MemberRunner runMember)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(10);

    private readonly bool _founds = installation.IsFounding;

    private IEnumerable<EtcdUrl> ClientUrls => installation.Machine.Options.ListenClientHttpUrls.Concat(installation.Machine.Options.ListenClientUrls);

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
        string settings = $"Its settings are in {installation.ConfigurationPath}.";
        if (flags.Directory != MachineLayout.SystemDirectory)
            settings += $" For tenetctl, set {MachineLayout.Variable} to {flags.Directory}.";
        if (!flags.Starts)
        {
            string start = installation.Service is null ? "'tenet --config-file' and that file" : $"'systemctl {(SystemdService.IsOutdated ? "restart" : "start")} tenet'";
            Print($"{member.Name} is set up. {settings}\nStart it with {start}. 'tenetctl console' then shows it in a browser.\n{more}");
            return ExitCode.Success;
        }

        string serves = $"{member.Name} serves at {member.AdvertiseClientUrls[0]}. {settings}\nFor the console in a browser, run 'tenetctl console'.\n";
        if (installation.Service is null && await HasItsPlaceAsync())
        {
            Print($"{member.Name} runs already. {settings}\n{more}");
            return ExitCode.Success;
        }

        if (installation.IsInUse)
            throw new Refusal.StillRuns().ToException();
        if (installation.Service is null)
        {
            Task<int> running = runMember(["--config-file", installation.ConfigurationPath]);
            if (await BecomesReadyAsync(() => running.IsCompleted))
                Print($"{serves}There is no tenet.service, so it runs until this command ends. To start it again, run 'tenet --config-file' with that file.\n{more}");
            return await running;
        }

        if (SystemdService.IsOutdated)
        {
            Print(SystemdService.HasEnded ? "" : "Restarting tenet.service.\n");
            SystemdService.Stop();
        }

        SystemdService.Start();
        if (!await BecomesReadyAsync(static () => SystemdService.HasEnded))
            throw new IOException(WhyNotServing());
        Print(serves + more);
        return ExitCode.Success;
    }

    /// <summary>The files are read anew, because the member has written them.</summary>
    private string WhyNotServing() => StoredVerdict.Read(new PkiDirectory(installation.Machine.Files[""])) is { Standing: not Standing.Member } verdict
        ? verdict.Reason
        : $"the member does not serve. Repeat this command to wait again. The end of 'journalctl -u tenet' is:\n{SystemdService.LastLines()}";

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
        for (TimeSpan reportAt = ReportInterval; !hasEnded() && waited.Elapsed < WaitMax; await Task.Delay(Pause, invocation.Cancellation))
        {
            // The member logs each failed check as an error, so it is asked only when it should pass, or for a report.
            if (waited.Elapsed < reportAt && !await HasItsPlaceAsync())
                continue;
            if (await ProblemAsync() is not { } problem)
            {
                await installation.AsMemberAsync(AwaitFirstBackupAsync);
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

    private async Task AwaitFirstBackupAsync()
    {
        if (_founds && installation.Machine is { Options.Archive: { } store, Files.Mark: { } mark } && !await ArchiveAccess.AwaitFirstBackupAsync(store, mark.ClusterId))
            Warn("The first backup is not finished yet. 'tenetctl backup status' says when it is.");
    }

    /// <summary>The files are read for each call, because the member may yet renew or mend them.</summary>
    private HttpClient ClientFor(EtcdUrl url)
    {
        PkiDirectory files = installation.Machine.Files;
        ClientTls? tls = url.IsSecure ? new(files[MachineLayout.RootCertificate], files[MachineLayout.RootKey], files[MachineLayout.Ca], "localhost") : null;
        return new HttpClient(Outgoing.Direct.Handler(tls?.Options)) { Timeout = ReportInterval };
    }

    private async Task<bool> HasItsPlaceAsync()
    {
        (bool answers, string metrics) = await GetAsync(ClientUrls.First(), "/metrics");
        return installation.Member.IsStandby ? answers : metrics.Contains("\netcd_server_is_learner 0", StringComparison.Ordinal);
    }

    /// <summary>A metrics URL also answers while the member waits for its cluster, and says why.</summary>
    private async Task<string?> ProblemAsync()
    {
        EtcdUrl url = installation.Machine.Options.ListenMetricsUrls.Where(static url => url.Scheme == "http").Concat(ClientUrls).First();
        (bool isReady, string text) = await GetAsync(url, installation.Member.IsStandby ? "/readyz?exclude=non_learner" : "/readyz");
        return isReady ? null : (text.Split('\n').FirstOrDefault(static line => line.StartsWith("[-]", StringComparison.Ordinal))?[3..] ?? text);
    }

    private async Task<(bool IsSuccess, string Text)> GetAsync(EtcdUrl url, string path)
    {
        string host = url.Host is "0.0.0.0" or "::" ? "127.0.0.1" : url.Host;
        try
        {
            using HttpClient http = ClientFor(url);
            using HttpResponseMessage response = await http.GetAsync(new Uri(new UriBuilder(url.Scheme, host, url.PortNumber() ?? 0).Uri, path), invocation.Cancellation);
            return (response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(invocation.Cancellation));
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException or NotSupportedException or UriFormatException or TrustException)
        {
            return (false, failure.Message);
        }
    }
}
