using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Rpc.Http;
using Tenet.Server;
using Tenet.Server.Requests;

namespace Tenet.Hosting;

/// <summary>
/// Decides who sees the names of callers and keys in <c>/metrics</c>: whoever has passed the guard that <c>tenetctl top</c> passes for the same names.
/// The page itself needs no login, as in etcd.
/// </summary>
/// <param name="options">The member's options.</param>
/// <param name="demandsCertificates">True if the client URLs with TLS demand a certificate.</param>
/// <param name="access">The member's users.</param>
internal sealed class MetricsNames(TenetOptions options, bool demandsCertificates, Authorization access)
{
    /// <summary>Guards the pages of a client URL.</summary>
    public IReadOnlyList<HttpEndpoint> AtClientUrl(IReadOnlyList<HttpEndpoint> pages) => Guard(pages, isWiderOpen: false);

    /// <summary>Guards the pages of a metrics URL.</summary>
    public IReadOnlyList<HttpEndpoint> AtMetricsUrl(IReadOnlyList<HttpEndpoint> pages, EtcdUrl url) => Guard(pages, IsWiderOpen(url));

    /// <summary>True if somebody may reach a metrics URL whom the client URLs keep out by their address, by the Unix user or by the Host header.</summary>
    private bool IsWiderOpen(EtcdUrl url)
    {
        bool checksHosts = options.HostWhitelist.Count > 0 && !options.HostWhitelist.Contains("*");
        if (options.SameUserOnly || checksHosts || url.IsSocketFile)
            return true;
        return !options.ListenClientUrls.Any(client => !client.IsSocketFile && (client.Host == url.Host || client.Host is "0.0.0.0" or "::"));
    }

    private IReadOnlyList<HttpEndpoint> Guard(IReadOnlyList<HttpEndpoint> pages, bool isWiderOpen)
    {
        return options.MetricsNames ? pages : [.. pages.Select(page => page.Path == "/metrics" ? page with { Answer = request => AnswerAsync(page, request) } : page)];

        async ValueTask<EndpointReply> AnswerAsync(HttpEndpoint page, EndpointRequest request) =>
            await page.Answer(request with { HidesNames = !await MaySeeAsync(request, isWiderOpen) });
    }

    private async ValueTask<bool> MaySeeAsync(EndpointRequest request, bool isWiderOpen)
    {
        if (demandsCertificates && request.Tls?.ClientCertificate is null)
            return false;
        if (access.IsOn)
            return await IsRootAsync(request);
        return demandsCertificates || !isWiderOpen;
    }

    private async ValueTask<bool> IsRootAsync(EndpointRequest request)
    {
        if (request.Authorization.Length == 0)
            return options.Member.ClientCertAuth && request.Tls?.CommonName is { Length: > 0 } name && access.Check(Right.Root, new(name, access.View.Revision)) is null;
        try
        {
            await access.RequireAsync(Right.Root, request.Authorization, account: null, request.Cancellation);
            return true;
        }
        catch (RefusalException)
        {
            return false;
        }
    }
}
