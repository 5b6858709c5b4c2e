using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Rpc.Tests.Support;
using Tenet.TestSupport.Http2.Rules;
using Tenet.Transport.Tls;

namespace Tenet.Rpc.Tests.Http2;

/// <summary>The rules of HTTP/2 and gRPC, one by one. Real etcd is held to the same table in Tenet.Interop.Tests.</summary>
public sealed class RuleTests(RuleTests.Outcomes outcomes) : IClassFixture<RuleTests.Outcomes>
{
    public static TheoryData<string> Names { get; } = [.. RuleTable.All.Select(static rule => rule.ToString())];

    [Theory]
    [MemberData(nameof(Names))]
    public void The_server_follows_each_rule(string rule) => Assert.True(outcomes.Of[rule] is null, outcomes.Of[rule]);

    [Fact]
    public async Task The_server_follows_all_rules_over_TLS()
    {
        string scratch = Directory.CreateTempSubdirectory("tenet-rules-").FullName;
        using TestAuthority authority = new(scratch);
        TestPair pair = authority.Issue("server", "server", "127.0.0.1");
        TlsServer tls = new(new TlsSettings { CertFile = pair.CertFile, KeyFile = pair.KeyFile }, ListenerKind.Clients, new RecordingLog());
        await using TestServer server = await TestServer.StartAsync(options => options with { Listeners = [new RpcListener("https://127.0.0.1:0") { Tls = tls }] }, Methods);
        await AreAllKeptAsync(server.Uri);
        Directory.Delete(scratch, recursive: true);
    }

    [Fact]
    public async Task The_server_follows_all_rules_over_a_unix_socket()
    {
        string url = $"unix://{Path.Combine(Path.GetTempPath(), $"tenet-{Guid.NewGuid():N}.sock")}";
        await using TestServer server = await TestServer.StartAsync(options => options with { Listeners = [new RpcListener(url)] }, Methods);
        await AreAllKeptAsync(new Uri(url));
    }

    private static async Task AreAllKeptAsync(Uri server) =>
        Assert.Empty((await Task.Run(() => RuleTable.Try(server, isEtcd: false))).Values.OfType<string>());

    /// <summary>All rules tried with one server before the first test.</summary>
    public sealed class Outcomes : IAsyncLifetime
    {
        public IReadOnlyDictionary<string, string?> Of { get; private set; } = new Dictionary<string, string?>();

        public async Task InitializeAsync()
        {
            await using TestServer server = await TestServer.StartAsync(Methods);
            Of = (await Task.Run(() => RuleTable.Try(server.Uri, isEtcd: false))).ToDictionary(static pair => pair.Key.ToString(), static pair => pair.Value);
        }

        public Task DisposeAsync() => Task.CompletedTask;
    }

    /// <summary>What the table calls, as a member would answer it.</summary>
    internal static Method[] Methods =>
    [
        TestServer.Unary<RangeRequest, RangeResponse>("/etcdserverpb.KV/Range", static (request, _) =>
            new(request.Key == ByteString.CopyFromUtf8("large") ? new RangeResponse { Kvs = { new KeyValue { Value = ByteString.CopyFrom(new byte[100_000]) } } } : new RangeResponse { Count = 1 })),
        TestServer.Watch(static async (requests, responses, call) =>
        {
            while (await requests.ReadAsync(call.Cancellation) is not null)
                await responses.WriteAsync(new WatchResponse { Created = true }, call.Cancellation);
            // Who has no more requests still wants events.
            await Task.Delay(Timeout.Infinite, call.Cancellation);
        }),
    ];
}
