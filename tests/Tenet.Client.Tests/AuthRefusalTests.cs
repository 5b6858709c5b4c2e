using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Tests;

/// <summary>Each kind of call repeats the refusals that etcd's client repeats, for each way of naming the user.</summary>
public sealed class AuthRefusalTests
{
    private static readonly CallOptions Limit = new() { Timeout = TimeSpan.FromSeconds(60) };

    [Theory]
    [InlineData("certificate", "old revision", true)]
    [InlineData("certificate", "invalid token", false)]
    [InlineData("certificate", "no user", false)]
    [InlineData("password", "old revision", true)]
    [InlineData("password", "invalid token", true)]
    [InlineData("password", "no user", true)]
    [InlineData("password", "no permission", false)]
    [InlineData("fixed token", "old revision", false)]
    [InlineData("fixed token", "invalid token", false)]
    public async Task A_refusal_is_repeated_if_the_next_attempt_can_pass(string identity, string refusal, bool repeated)
    {
        EtcdError error = refusal switch
        {
            "old revision" => EtcdErrors.AuthOldRevision,
            "invalid token" => EtcdErrors.InvalidAuthToken,
            "no user" => EtcdErrors.UserNameIsEmpty,
            _ => EtcdErrors.PermissionDenied,
        };
        int attempts = 0;
        await using FakeServer server = await FakeServer.StartAsync(context =>
        {
            if (context.Request.Path == AuthMethods.Authenticate.Path)
                return FakeServer.AnswerAsync(context, new AuthenticateResponse { Token = "token" });
            if (Interlocked.Increment(ref attempts) == 1)
                return FakeServer.RefuseAsync(context, error);
            return context.Request.Path == WatchMethods.Watch.Path
                ? FakeServer.AnswerAsync(context, new WatchResponse { Header = new ResponseHeader { Revision = 2 }, Events = { new Protocol.Mvccpb.Event { Kv = new() { ModRevision = 2 } } } })
                : FakeServer.AnswerAsync(context, new PutResponse());
        });
        await using TenetClient client = new(new TenetClientOptions
        {
            Endpoints = [server.Endpoint],
            User = identity == "password" ? "u" : null,
            Password = identity == "password" ? "secret" : null,
            Token = identity == "fixed token" ? "token" : null,
        });
        using CancellationTokenSource limit = new(Limit.Timeout!.Value);
        Func<Task>[] calls =
        [
            () => client.Invoker.UnaryAsync(KvMethods.Put, new PutRequest(), Limit),
            () => FirstAsync(client.Invoker.ServerStreamAsync(MaintenanceMethods.Snapshot, new SnapshotRequest(), Limit)),
            () => FirstAsync(client.Watch.EventsAsync(KeyRange.Prefix("key"), cancellation: limit.Token)),
        ];
        foreach (Func<Task> call in calls)
        {
            Volatile.Write(ref attempts, 0);
            Exception? failure = await Record.ExceptionAsync(call);
            Assert.Equal(repeated ? (2, null) : (1, error.Message), (Volatile.Read(ref attempts), failure?.Message));
        }
    }

    private static async Task FirstAsync<T>(IAsyncEnumerable<T> stream)
    {
        await using IAsyncEnumerator<T> items = stream.GetAsyncEnumerator();
        Assert.True(await items.MoveNextAsync());
    }
}
