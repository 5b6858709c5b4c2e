using Tenet.Client;
using Tenet.Proxy.Tests.Support;

namespace Tenet.Proxy.Tests.Watching;

public sealed class RestoredWatchTests
{
    [Fact]
    public async Task A_client_that_only_watches_notices_a_restore_behind_the_proxy()
    {
        await using ProxyBed first = await ProxyBed.StartAsync();
        await using ProxyBed restored = await ProxyBed.StartAsync();
        await first.PutAsync("color", "good");
        await restored.PutAsync("color", "good");
        await using ClientInvoker servers = new(new TenetClientOptions { Endpoints = [first.Member.Urls[0]] });
        UpstreamProbe upstream = new(servers);
        await using GrpcProxy proxy = await GrpcProxy.StartAsync(new GrpcProxyOptions { ListenUrl = "http://127.0.0.1:0" }, upstream);
        await using TenetClient client = new(proxy.Urls[0]);
        using CancellationTokenSource limit = new(ProxyBed.MaxWait);
        await using IAsyncEnumerator<WatchBatch> copy = client.Watch.FollowAsync(KeyRange.Single("color")).GetAsyncEnumerator(limit.Token);
        Assert.Equal((true, "good"), await NextAsync());
        await first.PutAsync("color", "mistake");
        Assert.Equal((false, "mistake"), await NextAsync());

        servers.UseEndpoints([restored.Member.Urls[0]]);
        await upstream.BreakStreamsAsync();
        Assert.Equal((true, "good"), await NextAsync());

        async Task<(bool, string)> NextAsync()
        {
            Assert.True(await copy.MoveNextAsync());
            return (copy.Current.IsSnapshot, Assert.Single(copy.Current.Events).Item.ValueText);
        }
    }
}
