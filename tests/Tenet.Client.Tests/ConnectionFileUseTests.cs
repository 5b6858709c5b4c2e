using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Tenet.Hosting;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.Client.Tests;

/// <summary>A service with the files of <c>tenetctl user issue</c>, and a member that wants certificates.</summary>
public sealed class ConnectionFileUseTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly TestAuthority _authority;

    public ConnectionFileUseTests() => _authority = new(_directory.Path);

    public void Dispose()
    {
        _authority.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task A_client_connects_with_one_line_and_picks_up_the_renewal_of_a_mounted_Secret()
    {
        await using TenetMember member = await StartAsync();
        DateTimeOffset now = DateTimeOffset.UtcNow;
        Mount("..first", member.Urls[0], _authority.Issue("expired", "app", now.AddDays(-2), now.AddDays(-1)));
        await using TenetClient early = new(new TenetClientOptions { ConnectionFile = _directory["app"], CallTimeout = TimeSpan.FromSeconds(1) });
        await Assert.ThrowsAsync<UnavailableException>(() => early.Kv.GetAsync("key"));

        Mount("..second", member.Urls[0], _authority.Issue("renewed", "app"));
        Directory.Delete(_directory["app/..first"], recursive: true);

        await using TenetClient client = new(_directory["app/connection.json"]);
        await client.Kv.PutAsync("key", "value");
        await Eventually.TrueAsync("the earlier client has the new certificate", async _ => await Record.ExceptionAsync(() => early.Kv.GetAsync("key")) is null);
    }

    [Fact]
    public async Task The_client_of_a_host_and_its_settings_share_one_section()
    {
        await using TenetMember member = await StartAsync();
        Mount("..first", member.Urls[0], _authority.Issue("app", "app"));
        await using (TenetClient writer = new($"ConnectionFile={_directory["app"]}"))
            await writer.Kv.PutAsync("app/Greeting", "hello");
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([new("Tenet:Client:etcd:ConnectionFile", _directory["app/connection.json"])]);

        builder.Configuration.AddTenet(builder.Configuration, "etcd", "app/");
        builder.AddTenetClient("etcd");
        builder.Services.AddTenetClient(options => options.Endpoints = [member.Urls[0]]);

        using IHost host = builder.Build();
        Assert.Equal("hello", builder.Configuration["Greeting"]);
        Assert.Single((await host.Services.GetRequiredService<TenetClient>().Kv.RangeAsync(KeyRange.All)).Items);
        string missing = Assert.Throws<ArgumentException>(() => builder.Configuration.AddTenet(builder.Configuration, "other", "app/")).Message;
        Assert.Contains("Tenet:Client:other", missing, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Other_options_win_but_the_certificate_goes_to_no_other_endpoint()
    {
        await using TenetMember member = await StartAsync();
        using TestAuthority stranger = new(_directory.Path, "stranger");
        Mount("..first", member.Urls[0], stranger.Issue("foreign", "app"));
        TestPair own = _authority.Issue("app", "app");
        string file = $"ConnectionFile={_directory["app"]}";

        await using TenetClient client = new($"{file};Endpoints={member.Urls[0]["https://".Length..]};CertFile={own.CertFile};KeyFile={own.KeyFile}");
        await client.Kv.PutAsync("key", "value");

        Assert.StartsWith("https://127.0.0.1:1 is not an endpoint of", Assert.Throws<ArgumentException>(() => new TenetClient($"{file};Endpoints=https://127.0.0.1:1")).Message, StringComparison.Ordinal);
        Assert.StartsWith("the domain a.test is not an endpoint of", Assert.Throws<ArgumentException>(() => new TenetClient($"{file};DiscoverySrv=a.test")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Two_registrations_with_the_files_of_two_clusters_are_refused()
    {
        File.WriteAllText(_directory["a.json"], """{"version": 1, "endpoints": ["127.0.0.1:1"]}""");
        File.WriteAllText(_directory["b.json"], """{"version": 1, "endpoints": ["127.0.0.1:2"]}""");
        ServiceCollection services = [];
        services.AddTenetClient(options => options.ConnectionFile = _directory["a.json"]);
        services.AddTenetClient(options => options.ConnectionFile = _directory["b.json"]);
        using ServiceProvider provider = services.BuildServiceProvider();
        string message = Assert.Throws<OptionsValidationException>(provider.GetRequiredService<TenetClient>).Message;
        Assert.Contains("is registered for 127.0.0.1:1 and for 127.0.0.1:2", message, StringComparison.Ordinal);
    }

    private Task<TenetMember> StartAsync()
    {
        TestPair pair = _authority.Issue("member", "member", "127.0.0.1");
        TlsSettings tls = new() { CertFile = pair.CertFile, KeyFile = pair.KeyFile, TrustedCaFile = _authority.File, ClientCertAuth = true };
        return TenetMember.StartAsync(TenetOptions.InMemory() with { ListenClientUrls = [EtcdUrl.Parse("https://127.0.0.1:0")], ClientTls = tls });
    }

    /// <summary>As the kubelet does: each file is a link through <c>..data</c>, which leads to the directory of the newest version.</summary>
    private void Mount(string version, string endpoint, TestPair pair)
    {
        string files = Directory.CreateDirectory(_directory[$"app/{version}"]).FullName;
        File.Copy(_authority.File, $"{files}/ca.crt");
        File.Copy(pair.CertFile, $"{files}/tls.crt");
        File.Copy(pair.KeyFile, $"{files}/tls.key");
        File.WriteAllText($"{files}/connection.json", $$"""{"version": 1, "endpoints": ["{{endpoint}}"], "cacert": "ca.crt", "cert": "tls.crt", "key": "tls.key"}""");
        Link("..data", version);
        foreach (string name in (string[])["ca.crt", "tls.crt", "tls.key", "connection.json"])
            Link(name, $"..data/{name}");

        void Link(string name, string target)
        {
            File.Delete(_directory[$"app/{name}"]);
            File.CreateSymbolicLink(_directory[$"app/{name}"], target);
        }
    }
}
