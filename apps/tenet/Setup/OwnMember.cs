using System.Diagnostics;
using Tenet.App.Machines;
using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Net;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;

namespace Tenet.App.Setup;

/// <summary>Asks the member that runs on this machine, as root. The certificates are read for each call, because the member may yet renew or mend them.</summary>
internal sealed class OwnMember(Machine machine, CancellationToken cancellation)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan PageTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FirstBackupWait = TimeSpan.FromSeconds(10);

    /// <summary>More than the member gives its archive for a trial write.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);

    private IEnumerable<EtcdUrl> ClientUrls => machine.Options.ListenClientHttpUrls.Concat(machine.Options.ListenClientUrls);

    public async Task<bool> HasItsPlaceAsync()
    {
        (bool answers, string metrics) = await GetAsync(ClientUrls.First(), "/metrics");
        return machine.Options.Member.IsStandby ? answers : metrics.Contains("\netcd_server_is_learner 0", StringComparison.Ordinal);
    }

    /// <summary>Says why it is not ready; null if it is. A metrics URL also answers while the member waits for its cluster.</summary>
    public async Task<string?> ProblemAsync()
    {
        EtcdUrl url = machine.Options.ListenMetricsUrls.Where(static url => url.Scheme == "http").Concat(ClientUrls).First();
        (bool isReady, string text) = await GetAsync(url, machine.Options.Member.IsStandby ? "/readyz?exclude=non_learner" : "/readyz");
        return isReady ? null : (text.Split('\n').FirstOrDefault(static line => line.StartsWith("[-]", StringComparison.Ordinal))?[3..] ?? text);
    }

    /// <summary>Has it write to its archive, also if it is a follower or a standby.</summary>
    /// <returns>Its reason why it cannot; null if it has written.</returns>
    public async Task<string?> ArchiveObstacleAsync() => await BackupStatusAsync(new BackupCheck { Writes = true }) is { Obstacle: { Length: > 0 } obstacle } ? obstacle : null;

    /// <summary>Waits a little for the first copy and its restore test, which <c>tenetctl backup status</c> needs.</summary>
    /// <param name="isAlone">True if it is bound to become the writer.</param>
    /// <returns>False if it is the writer, and they are not there yet.</returns>
    public async Task<bool> AwaitFirstBackupAsync(bool isAlone)
    {
        for (Stopwatch waited = Stopwatch.StartNew(); waited.Elapsed < FirstBackupWait; await Task.Delay(Pause, cancellation))
        {
            if (await BackupStatusAsync(null) is var status && (status.Proof is not null || !(status.IsWriter || isAlone)))
                return true;
        }

        return false;
    }

    private static Uri AddressOf(EtcdUrl url) => new UriBuilder(url.Scheme, url.Host is "0.0.0.0" or "::" ? "127.0.0.1" : url.Host, url.PortNumber() ?? 0).Uri;

    private ClientTls? TlsFor(EtcdUrl url) =>
        url.IsSecure ? new(machine.Files[MachineLayout.RootCertificate], machine.Files[MachineLayout.RootKey], machine.Files[MachineLayout.Ca], "localhost") : null;

    private async Task<BackupStatusResponse> BackupStatusAsync(BackupCheck? check)
    {
        EtcdUrl url = machine.Options.ListenClientUrls.OrderBy(static url => !url.IsSecure).First();
        using CancellationTokenSource deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(CallTimeout);
        try
        {
            string endpoint = url.IsSocketFile ? url.Text : $"{url.Scheme}://{AddressOf(url).Host}:{url.Port}";
            await using Channel channel = new(endpoint, new ChannelOptions { TlsFiles = TlsFor(url), DialTimeout = PageTimeout });
            return await channel.UnaryAsync(ClientMethod.Of(Routes.BackupStatus), new BackupStatusRequest { Check = check }, CallOptions.None, deadline.Token);
        }
        catch (Exception failure) when (failure is CallException or TrustException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return new BackupStatusResponse { Obstacle = $"it does not say whether it can ({failure.Message})" };
        }
    }

    private async Task<(bool IsSuccess, string Text)> GetAsync(EtcdUrl url, string path)
    {
        try
        {
            using HttpClient http = new(Outgoing.Direct.Handler(TlsFor(url)?.Options)) { Timeout = PageTimeout };
            using HttpResponseMessage response = await http.GetAsync(new Uri(AddressOf(url), path), cancellation);
            return (response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(cancellation));
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException or NotSupportedException or UriFormatException or TrustException)
        {
            return (false, failure is HttpRequestException or TaskCanceledException ? FailedCall.Describe(failure, AddressOf(url).OriginalString) : failure.Message);
        }
    }
}
