using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Tenet.Client;

namespace Tenet.Hosting.Tests.Guest;

/// <summary>A host whose settings are in its own member. Tenet.Samples.Tests starts three such processes.</summary>
public sealed class OwnSettingsTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);
    private readonly int _port = Ports.Next();
    private readonly string _peer = $"http://127.0.0.1:{Ports.Next()}";
    private readonly string _absent = $"http://127.0.0.1:{Ports.Next()}";

    public OwnSettingsTests()
    {
        _builder.Configuration["Tenet:DataDirectory"] = _directory["data"];
        _builder.Configuration["Tenet:ListenClientUrls:0"] = Url;
        _builder.Configuration["Tenet:ListenPeerUrls:0"] = _peer;
        _builder.Configuration["Tenet:CipherSuites"] = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
        _builder.AddTenetServer();
    }

    private string Url => $"http://127.0.0.1:{_port}";

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("localhost")]
    [InlineData(null)]
    public async Task The_settings_are_there_before_the_host_is_built_and_the_member_goes_on(string? name)
    {
        await StoreAsync("app/Color", "green");
        await using TenetClient client = name is null ? _builder.GetTenetServer().CreateClient() : new TenetClient($"{name}:{_port}");
        await UiThread.RunAsync(() => _builder.Configuration.AddTenet(client, "app/"));
        Assert.Equal("green", _builder.Configuration["Color"]);
        TenetMember early = await _builder.GetTenetServer().Started;
        _builder.Configuration["Tenet:Client:Endpoints:0"] = Url;
        _builder.Configuration["Tenet:second:InMemory"] = "true";
        _builder.AddTenetServer("second");
        using IHost host = _builder.Build();
        await host.StartAsync();
        Assert.Same(early, await host.Services.GetRequiredService<TenetServer>().Started);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_setting_of_the_member_that_comes_later_takes_effect(bool isInCluster)
    {
        await StoreAsync(isInCluster ? "app/Tenet/ListenMetricsUrls/0" : "other", _absent);
        await UiThread.RunAsync(() => _builder.Configuration.AddTenet(Url, "app/"));
        if (!isInCluster)
            _builder.Services.Configure<TenetServerOptions>(options => options.ListenMetricsUrls = [_absent]);
        using IHost host = _builder.Build();
        await host.StartAsync();
        Assert.Equal([Url, _absent], (await host.Services.GetRequiredService<TenetServer>().Started).Urls);
    }

    [Fact]
    public async Task A_member_that_learns_of_its_peers_too_late_does_not_serve_alone()
    {
        await UiThread.RunAsync(() => _builder.Configuration.AddTenet(Url, "app/"));
        NamePeers();
        using IHost host = _builder.Build();
        await host.StartAsync();
        Assert.Contains("a cluster of its own", await host.Services.GetRequiredService<TenetServer>().Failure.WaitAsync(Eventually.Limit));
    }

    [Theory]
    [InlineData(false, "none of the endpoints is its own")]
    [InlineData(true, "its InitialCluster does not")]
    public async Task Endpoints_of_other_members_make_no_cluster_of_one(bool withOwn, string reason)
    {
        Assert.Contains(reason, await FailToLoadAsync(withOwn ? $"{Url},{_absent}" : _absent));
        Assert.False(Directory.Exists(_directory["data"]));
    }

    [Fact]
    public async Task Without_a_majority_the_load_says_so_and_frees_the_ports()
    {
        NamePeers();
        for (int attempt = 0; attempt < 2; attempt++)
            Assert.Contains("needs a majority", await FailToLoadAsync($"{Url},{_absent}"));
        using System.Net.Sockets.TcpClient probe = new();
        await Assert.ThrowsAsync<System.Net.Sockets.SocketException>(() => probe.ConnectAsync("127.0.0.1", new Uri(_peer).Port));
    }

    [Fact]
    public void A_change_of_any_property_counts_as_another_setting()
    {
        object[] others = ["other", true, 1L, TimeSpan.MaxValue, Array.Empty<string>(), new Dictionary<string, string>(), Transport.Tls.TlsSettings.None, static (TenetOptions same) => same];
        Assert.All(typeof(TenetServerOptions).GetProperties(), property =>
        {
            TenetServerOptions changed = new();
            property.SetValue(changed, others.Single(property.PropertyType.IsInstanceOfType));
            Assert.False(Services.OptionValues.AreEqual(new(), changed));
        });
    }

    public void Dispose() => _directory.Dispose();

    private void NamePeers()
    {
        _builder.Configuration["Tenet:InitialCluster:default"] = _peer;
        _builder.Configuration["Tenet:InitialCluster:other"] = _absent;
    }

    private async Task<string> FailToLoadAsync(string endpoints)
    {
        Task load = UiThread.RunAsync(() => _builder.Configuration.AddTenet(endpoints, "app/", static options => options.LoadTimeout = TimeSpan.FromMilliseconds(300)));
        return (await Assert.ThrowsAsync<InvalidOperationException>(() => load)).Message;
    }

    private async Task StoreAsync(string key, string value)
    {
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InProcess(_directory["data"]));
        await using TenetClient client = member.CreateClient();
        await client.PutAsync(key, value);
    }
}
