using System.Diagnostics;
using Tenet.CommandLine;
using Tenet.Server;

namespace Tenet.App.Setup;

/// <summary>Starts the member of a machine that is set up: as the service if there is one, and otherwise in this process.</summary>
internal sealed class FirstStart(Installation installation, SetupFlags flags, Invocation invocation, MemberRunner runMember)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(10);

    /// <param name="more">What to print once the member serves.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(string more)
    {
        installation.Finish();
        MemberOptions member = installation.Member;
        string settings = $"Its settings are in {installation.ConfigurationPath}.";
        if (flags.Directory != MachineLayout.SystemDirectory)
            settings += $" For tenetctl, set {MachineLayout.Variable} to {flags.Directory}.";
        if (!flags.Starts)
        {
            Print($"{member.Name} is set up. {settings}\nStart it with '{(installation.Service is null ? "tenet --config-file' and that file" : "systemctl start tenet'")}.\n{more}");
            return ExitCode.Success;
        }

        string serves = $"{member.Name} serves at {member.AdvertiseClientUrls[0]}. {settings}\n";
        if (installation.Service is null)
        {
            Task<int> running = runMember(["--config-file", installation.ConfigurationPath]);
            if (await BecomesReadyAsync(() => running.IsCompleted))
                Print($"{serves}There is no tenet.service, so it runs until this command ends. The same command starts it again.\n{more}");
            return await running;
        }

        SystemdService.Start();
        if (!await BecomesReadyAsync(static () => SystemdService.HasEnded))
            throw new IOException($"the member does not serve. Repeat this command to wait again. The end of 'journalctl -u tenet' is:\n{SystemdService.LastLines()}");
        Print(serves + more);
        return ExitCode.Success;
    }

    private void Print(string text)
    {
        invocation.Console.Out.Write(text);
        invocation.Console.Out.Flush();
    }

    private async Task<bool> BecomesReadyAsync(Func<bool> hasEnded)
    {
        using HttpClient http = LocalClient();
        Stopwatch waited = Stopwatch.StartNew();
        for (TimeSpan reportAt = ReportInterval; !hasEnded() && waited.Elapsed < WaitMax; await Task.Delay(Pause, invocation.Cancellation))
        {
            if (await ProblemAsync(http) is not { } problem)
                return true;
            if (waited.Elapsed < reportAt)
                continue;
            reportAt += ReportInterval;
            invocation.Console.Error.Line($"waiting: {problem}");
            invocation.Console.Error.Flush();
        }

        return false;
    }

    /// <summary>For a machine whose only health pages have TLS.</summary>
    private HttpClient LocalClient()
    {
        Machines.PkiDirectory files = installation.Machine.Files;
        Client.Calls.ClientTls tls = new(files[MachineLayout.RootCertificate], files[MachineLayout.RootKey], files[MachineLayout.Ca], "localhost");
        return new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = tls.Options }) { Timeout = ReportInterval };
    }

    /// <summary>A metrics URL also answers while the member waits for its cluster, and says why.</summary>
    private async Task<string?> ProblemAsync(HttpClient http)
    {
        Hosting.TenetOptions options = installation.Machine.Options;
        EtcdUrl url = options.ListenMetricsUrls.Where(static url => url.Scheme == "http").Concat(options.ListenClientHttpUrls).Concat(options.ListenClientUrls).First();
        string host = url.Host switch { "0.0.0.0" => "127.0.0.1", "::" => "::1", var other => other };
        try
        {
            using HttpResponseMessage response = await http.GetAsync(new UriBuilder(url.Scheme, host, url.PortNumber() ?? 0, "/readyz").Uri, invocation.Cancellation);
            string[] lines = (await response.Content.ReadAsStringAsync(invocation.Cancellation)).Split('\n');
            return response.IsSuccessStatusCode ? null : (lines.FirstOrDefault(static line => line.StartsWith("[-]", StringComparison.Ordinal))?[3..] ?? lines[0]);
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            return failure.Message;
        }
    }
}
