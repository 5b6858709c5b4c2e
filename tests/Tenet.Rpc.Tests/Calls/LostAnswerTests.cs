using System.Net;
using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Rpc.Http;
using Tenet.Rpc.Tests.Support;

namespace Tenet.Rpc.Tests.Calls;

/// <summary>Whatever ends a call after its write, the caller learns that the write was carried out.</summary>
public sealed class LostAnswerTests
{
    private const string CarriedOut = "etcdserver: the write was carried out, but its answer is lost: ";

    [Theory]
    [InlineData("shed", "this proxy is short of memory")]
    [InlineData("stop", "server stopped")]
    [InlineData("memory", "the response does not fit")]
    public async Task Over_gRPC_and_JSON(string trouble, string cause)
    {
        await using TestServer server = await StartAsync(trouble);
        await AssertOverGrpcAsync(server, cause);

        using HttpClient http = new();
        using StringContent request = new("{}");
        using HttpResponseMessage answer = await http.PostAsync(new Uri(server.Uri, "/v3/kv/put"), request);
        Assert.Equal(HttpStatusCode.InternalServerError, answer.StatusCode);
        Assert.StartsWith($$"""{"code":13,"message":"{{CarriedOut}}{{cause}}""", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Also_if_the_response_is_over_the_limit()
    {
        await using TestServer server = await StartAsync("size");
        await AssertOverGrpcAsync(server, "grpc: trying to send message larger than max");
    }

    private static Task<TestServer> StartAsync(string trouble) => TestServer.StartAsync(
        static options => options with { SendBytesMax = 8, Listeners = [new RpcListener("http://127.0.0.1:0") { Gateway = true, Access = HttpAccess.Everybody }] },
        TestServer.Put((_, call) => FailAfterWriteAsync(trouble, call)));

    private static async Task AssertOverGrpcAsync(TestServer server, string cause)
    {
        using GrpcClient client = new(server.Uri);
        GrpcResult result = await client.PutAsync();
        Assert.Equal(StatusCode.Internal, result.Code);
        Assert.StartsWith(CarriedOut + cause, result.Message, StringComparison.Ordinal);
    }

    private static async ValueTask<PutResponse> FailAfterWriteAsync(string trouble, CallContext call)
    {
        call.Account.Effect = CallEffect.Written;
        if (trouble == "shed")
        {
            CancellationToken ended = call.Cancellation;
            call.Account.Shed(call.Account.Connection.Ledger.ShedReason);
            await Task.Delay(Timeout.Infinite, ended);
        }

        return trouble switch
        {
            "stop" => throw EtcdErrors.Stopped.ToException(),
            "memory" => throw new InsufficientMemoryException(),
            _ => new PutResponse { PrevKv = new() { Value = ByteString.CopyFrom(new byte[100]) } },
        };
    }
}
