using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Proxy.Tests.Support;
using static Tenet.Proxy.Tests.Support.ProxyBed;

namespace Tenet.Proxy.Tests.Watching;

/// <summary>
/// APISIX, jetcd and Node's etcd3 keep their place by the header of the last response. Such a client loses its connection after any response here,
/// while other prefixes are busy.
/// </summary>
public sealed class ResumingWatcherTests
{
    private const string Last = "routes/last";

    public enum Way
    {
        Grpc,
        Gateway,
        Proxy,
    }

    [Theory]
    [InlineData(Way.Grpc, 1)]
    [InlineData(Way.Gateway, 2)]
    [InlineData(Way.Proxy, 3)]
    public async Task A_client_that_resumes_from_headers_ends_with_the_exact_state(Way way, int seed)
    {
        await using ProxyBed bed = await StartAsync();
        Random random = new(seed);
        await WriteAsync(bed, random, rounds: 12);
        Task<SortedDictionary<string, long>>[] clients = [.. Enumerable.Range(0, 3).Select(number => FollowAsync(bed, way, new Random(10 * seed + number), fragments: number > 0))];
        await WriteAsync(bed, random, rounds: 6);
        await bed.PutAsync(Last, "", bed.Direct);

        RangeResponse stored = await bed.Direct.UnaryAsync(KvMethods.Range, new RangeRequest { Key = B("routes/"), RangeEnd = B("routes0"), KeysOnly = true }, CallOptions.None);
        foreach (SortedDictionary<string, long> copy in await Task.WhenAll(clients).WaitAsync(2 * MaxWait))
            Assert.Equal(stored.Kvs.Select(static pair => KeyValuePair.Create(pair.Key.ToStringUtf8(), pair.ModRevision)), copy);
    }

    [Theory]
    [Trait("Run", "Long")]
    [InlineData(Way.Grpc)]
    [InlineData(Way.Gateway)]
    [InlineData(Way.Proxy)]
    public async Task That_holds_with_more_seeds(Way way)
    {
        for (int seed = 10; seed < 18; seed++)
            await A_client_that_resumes_from_headers_ends_with_the_exact_state(way, seed);
    }

    /// <summary>The history takes several responses. A deletion of large values takes several fragments, because their previous values are sent.</summary>
    private static async Task WriteAsync(ProxyBed bed, Random random, int rounds)
    {
        for (int round = 0; round < rounds; round++)
        {
            await Task.WhenAll(Enumerable.Range(0, random.Next(200)).Select(i => bed.PutAsync($"others/{i}", "", bed.Direct)));
            await bed.PutAsync($"routes/{random.Next()}", "small", bed.Direct);
            await bed.PutAsync($"routes/large/{round % 6}", new string('v', 500_000), bed.Direct);
            if (round % 6 == 5)
                await bed.Direct.UnaryAsync(KvMethods.DeleteRange, new DeleteRangeRequest { Key = B("routes/large/"), RangeEnd = B("routes/large0") }, CallOptions.None);
        }
    }

    private static async Task<SortedDictionary<string, long>> FollowAsync(ProxyBed bed, Way way, Random random, bool fragments)
    {
        SortedDictionary<string, long> copy = new(StringComparer.Ordinal);
        for (long next = 1; !copy.ContainsKey(Last);)
        {
            WatchCreateRequest request = new() { Key = B("routes/"), RangeEnd = B("routes0"), StartRevision = next, PrevKv = true, Fragment = fragments };
            await foreach (WatchResponse response in way == Way.Gateway ? JsonAsync(bed, request) : GrpcAsync(way == Way.Proxy ? bed.Client : bed.Direct, request))
            {
                Assert.False(response.Canceled);
                foreach (Event change in response.Events)
                {
                    if (change.Type == Event.Types.EventType.Put)
                        copy[change.Kv.Key.ToStringUtf8()] = change.Kv.ModRevision;
                    else
                        copy.Remove(change.Kv.Key.ToStringUtf8());
                }

                next = response.Header.Revision + 1;
                if (copy.ContainsKey(Last) || random.Next(5) < 2)
                    break;
            }
        }

        return copy;
    }

    private static async IAsyncEnumerable<WatchResponse> GrpcAsync(Channel channel, WatchCreateRequest request)
    {
        await using WatchCaller caller = new(channel);
        await caller.SendAsync(request);
        while (true)
            yield return await caller.ReadAsync();
    }

    private static async IAsyncEnumerable<WatchResponse> JsonAsync(ProxyBed bed, WatchCreateRequest request, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        using HttpClient http = new(new SocketsHttpHandler { MaxResponseDrainSize = 0 });
        using HttpRequestMessage post = new(HttpMethod.Post, $"{bed.Member.Urls[0]}/v3/watch")
        {
            Content = JsonContent.Create(JsonNode.Parse(JsonFormatter.Default.Format(new WatchRequest { CreateRequest = request }))),
        };
        using HttpResponseMessage answer = await http.SendAsync(post, HttpCompletionOption.ResponseHeadersRead, cancellation);
        using StreamReader lines = new(await answer.Content.ReadAsStreamAsync(cancellation));
        while (await lines.ReadLineAsync(cancellation) is { } line)
        {
            // The parser of protobuf's JSON is slow, and the values do not matter.
            JsonNode result = JsonNode.Parse(line)!["result"]!;
            foreach (JsonNode? change in result["events"]?.AsArray() ?? [])
            {
                change!.AsObject().Remove("prev_kv");
                change["kv"]!.AsObject().Remove("value");
            }

            yield return WatchResponse.Parser.ParseJson(result.ToJsonString());
        }
    }
}
