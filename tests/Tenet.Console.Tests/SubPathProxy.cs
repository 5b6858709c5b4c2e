using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Yarp.ReverseProxy.Forwarder;

namespace Tenet.WebConsole.Tests;

/// <summary>A reverse proxy with TLS that has one server below <see cref="SubPath"/> and another one at its root.</summary>
internal sealed class SubPathProxy : IAsyncDisposable
{
    public const string SubPath = "/staging";

    private readonly X509Certificate2 _certificate;
    private readonly X509Certificate2 _authority;
    private readonly HttpMessageInvoker _http;
    private readonly WebApplication _application;

    /// <param name="authority">Signs the proxy's certificate, and has signed those of the servers.</param>
    /// <param name="below">The URL of the server below the sub-path.</param>
    /// <param name="atRoot">The URL of the server for all other paths.</param>
    public SubPathProxy(TestAuthority authority, string below, string atRoot)
    {
        TestPair pair = authority.Issue("proxy", "", "127.0.0.1");
        _certificate = X509Certificate2.CreateFromPemFile(pair.CertFile, pair.KeyFile);
        _authority = X509Certificate2.CreateFromPem(authority.Pem);
        X509ChainPolicy trust = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, CustomTrustStore = { _authority }, RevocationMode = X509RevocationMode.NoCheck };
        _http = new HttpMessageInvoker(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false, UseCookies = false, SslOptions = { CertificateChainPolicy = trust } });
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listener => listener.UseHttps(_certificate)));
        builder.Services.AddHttpForwarder();
        _application = builder.Build();
        _application.Run(context => ForwardAsync(context, below, atRoot));
    }

    /// <summary>The address of the sub-path, without its last slash.</summary>
    public string Url => _application.Urls.Single() + SubPath;

    /// <summary>The paths of a console's calls that went to the server at the root.</summary>
    public ConcurrentQueue<string> StrayCalls { get; } = new();

    public Task StartAsync() => _application.StartAsync();

    public async ValueTask DisposeAsync()
    {
        // Streams of a page that is still open are cut.
        await _application.StopAsync(new CancellationToken(canceled: true));
        await _application.DisposeAsync();
        _http.Dispose();
        _authority.Dispose();
        _certificate.Dispose();
    }

    private async Task ForwardAsync(HttpContext context, string below, string atRoot)
    {
        bool isBelow = context.Request.Path.StartsWithSegments(SubPath, StringComparison.Ordinal, out PathString rest);
        if (isBelow)
            context.Request.Path = rest;
        else if (context.Request.Headers.ContainsKey(ConsoleSite.Header))
            StrayCalls.Enqueue(context.Request.Path);
        await context.RequestServices.GetRequiredService<IHttpForwarder>().SendAsync(context, isBelow ? below : atRoot, _http);
    }
}
