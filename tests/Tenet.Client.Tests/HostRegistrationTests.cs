using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Tenet.Client.Tests.Servers;
using Tenet.Hosting;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.Client.Tests;

public sealed class HostRegistrationTests
{
    [Theory]
    [InlineData("a.example:2379, http://b.example:2379")]
    [InlineData("Endpoints=a.example:2379,http://b.example:2379;User=app;Password=\"se;cret\"")]
    public void A_connection_string_names_endpoints_and_may_set_the_rest(string connection)
    {
        HostApplicationBuilder builder = Builder(("ConnectionStrings:etcd", connection), ("Tenet:Client:etcd:CallTimeout", "00:00:03"));
        builder.AddTenetClient("etcd", static options => options.DialTimeout = TimeSpan.FromSeconds(1));
        using IHost host = builder.Build();
        TenetClientOptions options = host.Services.GetRequiredService<IOptions<TenetClientOptions>>().Value;
        Assert.Equal(["a.example:2379", "http://b.example:2379"], options.Endpoints);
        Assert.Equal((TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(1)), (options.CallTimeout, options.DialTimeout));
        Assert.Equal(connection.Contains("User") ? ("app", "se;cret") : (null, null), (options.User, options.Password));
    }

    [Fact]
    public async Task A_client_without_a_host_takes_a_connection_string_too()
    {
        await using TenetClient list = new("a.example:2379, http://b.example:2379", "unix:/run/a=b");
        Assert.Equal(["a.example:2379", "http://b.example:2379", "unix:/run/a=b"], list.Invoker.Pool.Endpoints);
        await using TenetClient full = new("Endpoints=a.example:2379;User=app;Password=secret;Prefix=app/");
        Assert.Equal((true, "app/"), (full.Invoker.Credentials.CanRefresh, full.Invoker.Keys.Prefix));
        Assert.StartsWith("the connection string, Usr: there is no such setting", Assert.Throws<ArgumentException>(() => new TenetClient("Endpoints=a;Usr=app")).Message, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void Two_clusters_have_a_client_each()
    {
        HostApplicationBuilder builder = Builder(("ConnectionStrings:stock", "127.0.0.1:2"), ("Tenet:Client:users:Endpoints:0", "127.0.0.1:3"), ("Tenet:Client:users:Endpoints:1", "127.0.0.1:4"));
        builder.AddKeyedTenetClient("stock");
        builder.AddKeyedTenetClient("users");
        using IHost host = builder.Build();
        IOptionsMonitor<TenetClientOptions> options = host.Services.GetRequiredService<IOptionsMonitor<TenetClientOptions>>();
        Assert.Equal(["127.0.0.1:2"], options.Get("stock").Endpoints);
        Assert.Equal(["127.0.0.1:3", "127.0.0.1:4"], options.Get("users").Endpoints);
        Assert.NotSame(host.Services.GetRequiredKeyedService<TenetClient>("stock"), host.Services.GetRequiredKeyedService<TenetClient>("users"));
    }

    [Theory]
    [InlineData("Tenet:Client:etcd:User", "app", "at least one endpoint is needed: set ConnectionStrings:etcd or Tenet:Client:etcd:Endpoints")]
    [InlineData("Tenet:Client:etcd:CallTimeout", "soon", "Tenet:Client:etcd:CallTimeout: 'soon' is not a time such as 00:00:10")]
    [InlineData("Tenet:Client:etcd:CallTimeout", "5", "Tenet:Client:etcd:CallTimeout: '5' has no unit")]
    [InlineData("Tenet:Client:etcd:CallTimeout", "60.00:00:00", "CallTimeout must be at most 49 days")]
    [InlineData("Tenet:Client:etcd:Tls:CertFile", "a.pem", "Tenet:Client:etcd:Tls: there is no such setting; there are Endpoints, ")]
    [InlineData("Tenet:Client:etcd:User", "app", "Tenet:Client:etcd:Password: a user needs a password")]
    [InlineData("Tenet:Client:etcd:DialTimeout", "-00:00:02", "Tenet:Client:etcd:DialTimeout: the dial timeout must be positive or infinite")]
    [InlineData("ConnectionStrings:etcd", "ftp://a", "ConnectionStrings:etcd or Tenet:Client:etcd:Endpoints: 'ftp://a' is not an endpoint")]
    [InlineData("Tenet:Client:etcd:CertFile", "a.pem", "Tenet:Client:etcd:CertFile: CertFile and KeyFile are given together or not at all")]
    [InlineData("Tenet:Client:etcd:TrustedCaFile", "/nowhere/ca.pem", "cannot be used: Could not find a part of the path '/nowhere/ca.pem'")]
    [InlineData("ConnectionStrings:etcd", "Password=\"secret", "ConnectionStrings:etcd is neither a list of endpoints nor of the form Endpoints=")]
    public async Task What_is_wrong_with_the_configuration_is_told_with_its_key_when_the_host_starts(string key, string value, string problem)
    {
        HostApplicationBuilder builder = Builder((key, value));
        builder.AddTenetClient("etcd");
        using IHost host = builder.Build();
        OptionsValidationException refused = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());
        Assert.Contains(problem, refused.Message);
        Assert.DoesNotContain("secret", refused.Message);
    }

    [Fact]
    public async Task Certificate_files_of_an_authority_of_ones_own_reach_a_member_that_asks_for_them()
    {
        string scratch = Directory.CreateTempSubdirectory("tenet-client").FullName;
        using TestAuthority authority = new(scratch);
        TestPair server = authority.Issue("server", "server", "127.0.0.1");
        TestPair client = authority.Issue("client", "client");
        int port = Ports.Next();
        await using (TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory() with
        {
            ListenClientUrls = EtcdUrl.ParseList($"https://127.0.0.1:{port}"),
            ClientTls = new TlsSettings { CertFile = server.CertFile, KeyFile = server.KeyFile, TrustedCaFile = authority.File, ClientCertAuth = true },
        }))
        {
            HostApplicationBuilder builder = Builder(
                ("ConnectionStrings:etcd", $"https://127.0.0.1:{port}"),
                ("Tenet:Client:etcd:CertFile", client.CertFile), ("Tenet:Client:etcd:KeyFile", client.KeyFile), ("Tenet:Client:etcd:TrustedCaFile", authority.File));
            int connections = 0;
            builder.AddTenetClient("etcd", options => options.Connect = async (_, cancellation) =>
            {
                Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                await socket.ConnectAsync("127.0.0.1", port, cancellation);
                Interlocked.Increment(ref connections);
                return new NetworkStream(socket, ownsSocket: true);
            });
            using IHost host = builder.Build();
            Kv keys = host.Services.GetRequiredService<TenetClient>().Kv;
            await keys.PutAsync("greeting", "hello");
            Assert.Equal(HealthStatus.Healthy, await HealthAsync(host));

            // The connection for many calls is secured in the same way.
            await Eventually.TrueAsync("a second connection", async _ =>
            {
                await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => keys.GetAsync("greeting")));
                return Volatile.Read(ref connections) > 1;
            });
            for (int i = 0; i < 100; i++)
                Assert.Equal("hello", (await keys.GetAsync("greeting"))!.ValueText);

            // So is the one that the client opens without a Connect of the program.
            await using TenetClient another = new(new TenetClientOptions
            {
                Endpoints = [$"https://127.0.0.1:{port}"],
                CertFile = client.CertFile,
                KeyFile = client.KeyFile,
                TrustedCaFile = authority.File,
                InlineContinuations = true,
            });
            await Eventually.TrueAsync("callers continue on the connection's own thread, which is none of the pool", _ => Task.Run(async () =>
            {
                for (int i = 0; i < 200; i++)
                {
                    await another.Kv.PutAsync("greeting", "hello again").ConfigureAwait(false);
                    if (!Thread.CurrentThread.IsThreadPoolThread)
                        return true;
                }

                return false;
            }));
            Assert.Equal("hello again", (await another.Kv.GetAsync("greeting"))!.ValueText);
        }

        Directory.Delete(scratch, recursive: true);
    }

    [Fact]
    public async Task Renewed_certificate_files_are_used_without_a_restart_and_half_written_ones_are_not()
    {
        string scratch = Directory.CreateTempSubdirectory("tenet-client").FullName;
        using TestAuthority authority = new(scratch);
        using TestAuthority earlier = new(scratch, "earlier");
        TestPair server = authority.Issue("server", "server", "127.0.0.1");
        TestPair client = earlier.Issue("client", "client");
        TestPair renewed = authority.Issue("renewed", "client");
        string trusted = Path.Combine(scratch, "trusted.pem");
        File.Copy(earlier.File, trusted);
        int port = Ports.Next();
        await using (TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory() with
        {
            ListenClientUrls = EtcdUrl.ParseList($"https://127.0.0.1:{port}"),
            ClientTls = new TlsSettings { CertFile = server.CertFile, KeyFile = server.KeyFile, TrustedCaFile = authority.File, ClientCertAuth = true },
        }))
        {
            RecordedLines log = new();
            VirtualClock clock = new(DateTimeOffset.UtcNow);
            await using TenetClient running = new(
                new TenetClientOptions
                {
                    Endpoints = [$"https://127.0.0.1:{port}"],
                    CertFile = client.CertFile,
                    KeyFile = client.KeyFile,
                    TrustedCaFile = trusted,
                }.On(clock),
                log);
            Assert.Contains("x509: certificate signed by unknown authority", (await Assert.ThrowsAsync<UnavailableException>(() => clock.TimeOutAsync(running.Invoker, () => running.Kv.GetAsync("a")))).Message);

            File.Copy(authority.File, trusted, overwrite: true);
            File.Copy(renewed.CertFile, client.CertFile, overwrite: true);
            Assert.Contains("x509: certificate signed by unknown authority", (await Assert.ThrowsAsync<UnavailableException>(() => clock.TimeOutAsync(running.Invoker, () => running.Kv.GetAsync("a")))).Message);
            Assert.Contains("Warning: renewed certificate files cannot be used, the earlier certificates stay in use: tls: private key does not match public key", log.Told);

            File.Copy(renewed.KeyFile, client.KeyFile, overwrite: true);
            Assert.Null(await running.Kv.GetAsync("a").WaitAsync(Eventually.Limit));
        }

        Directory.Delete(scratch, recursive: true);
    }

    [Fact]
    public async Task A_cluster_that_does_not_answer_is_unhealthy()
    {
        HostApplicationBuilder builder = Builder(("ConnectionStrings:etcd", $"127.0.0.1:{Ports.Next()}"), ("Tenet:Client:etcd:CallTimeout", "00:00:00.2"));
        builder.AddTenetClient("etcd");
        builder.AddTenetClient("etcd");
        using IHost host = builder.Build();
        Assert.Equal(HealthStatus.Unhealthy, await HealthAsync(host));
    }

    [Fact]
    public async Task A_service_that_can_do_without_the_cluster_is_degraded_and_does_not_wait_for_the_call_timeout()
    {
        HostApplicationBuilder builder = Builder(("ConnectionStrings:etcd", $"Endpoints=127.0.0.1:{Ports.Next()};CallTimeout=1h;HealthFailureStatus=degraded"));
        builder.AddTenetClient("etcd");
        using IHost host = builder.Build();
        Assert.Equal(HealthStatus.Degraded, await HealthAsync(host).WaitAsync(Eventually.Limit));
    }

    private static async Task<HealthStatus> HealthAsync(IHost host)
    {
        HealthReport report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        return Assert.Single(report.Entries, static entry => entry.Key == "tenet:etcd").Value.Status;
    }

    private static HostApplicationBuilder Builder(params (string Key, string Value)[] settings)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(settings.ToDictionary(static setting => setting.Key, static setting => (string?)setting.Value));
        return builder;
    }
}
