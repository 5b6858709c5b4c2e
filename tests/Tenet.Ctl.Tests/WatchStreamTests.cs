using System.Threading.Channels;
using Google.Protobuf;
using Tenet.Client;
using Tenet.Ctl.Watching;
using Tenet.Hosting;

namespace Tenet.Ctl.Tests;

public sealed class WatchStreamTests
{
    [Fact]
    public async Task A_refusal_is_shown_for_its_own_watch_and_the_others_go_on()
    {
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory());
        await using TenetClient client = member.CreateClient();
        Channel<string> shown = Channel.CreateUnbounded<string>();
        await using WatchStream stream = new(
            client.Invoker, async (order, news) => await shown.Writer.WriteAsync($"{order.Request.Key.ToStringUtf8()}: {(news.Canceled ? "refused" : "event")}"), default);
        foreach ((string key, string end) in ((string, string)[])[("a", ""), ("z", "y"), ("b", "")])
            await stream.AddAsync(new WatchOrder(new() { Key = ByteString.CopyFromUtf8(key), RangeEnd = ByteString.CopyFromUtf8(end), StartRevision = 1 }, []));
        Assert.Equal("z: refused", await NextAsync());
        await client.Kv.PutAsync("a", "");
        Assert.Equal("a: event", await NextAsync());
        await client.Kv.PutAsync("b", "");
        Assert.Equal("b: event", await NextAsync());

        Task<string> NextAsync() => shown.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Limit);
    }
}
