using System.Net.Sockets;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Rpc.Tests.Support;

namespace Tenet.Rpc.Tests.Calls;

public class StopTests
{
    [Fact]
    public async Task Calls_under_way_finish_within_the_grace()
    {
        TaskCompletionSource entered = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource leave = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TestServer server = await TestServer.StartAsync(TestServer.Put(async (_, _) =>
        {
            entered.SetResult();
            await leave.Task;
            return new PutResponse();
        }));
        using GrpcClient client = new(server.Uri);
        Task<GrpcResult> call = client.PutAsync();
        await entered.Task.WaitAsync(TestServer.MaxWait);
        Task stopping = server.Server.StopAsync(TestServer.MaxWait);
        Assert.False(stopping.IsCompleted);
        leave.SetResult();
        (await call).IsOk();
        await stopping.WaitAsync(TestServer.MaxWait);
    }

    [Fact]
    public async Task A_call_beyond_the_grace_is_cut_off_and_its_handler_canceled()
    {
        TaskCompletionSource entered = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource canceled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TestServer server = await TestServer.StartAsync(TestServer.Put(async (_, call) =>
        {
            using CancellationTokenRegistration registration = call.Cancellation.Register(canceled.SetResult);
            entered.SetResult();
            await canceled.Task;
            return new PutResponse();
        }));
        using GrpcClient client = new(server.Uri);
        Task<GrpcResult> call = client.PutAsync();
        await entered.Task.WaitAsync(TestServer.MaxWait);
        await server.Server.StopAsync(TimeSpan.FromMilliseconds(50)).WaitAsync(TestServer.MaxWait);
        await canceled.Task.WaitAsync(TestServer.MaxWait);
        await Assert.ThrowsAnyAsync<HttpRequestException>(() => call);
    }

    [Fact]
    public async Task Duplex_calls_end_at_once_as_server_stopped()
    {
        await using TestServer server = await TestServer.StartAsync(TestServer.EchoWatch());
        using GrpcClient client = new(server.Uri);
        using GrpcStream stream = await client.OpenAsync("/etcdserverpb.Watch/Watch");
        await stream.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest() });
        Assert.NotNull(await stream.ReadAsync<WatchResponse>());
        Task stopping = server.Server.StopAsync(TestServer.MaxWait);
        GrpcResult result = await stream.EndAsync();
        Assert.Equal((StatusCode.Unavailable, "etcdserver: server stopped"), (result.Code, result.Message));
        await stopping.WaitAsync(TestServer.MaxWait);
    }

    [Fact]
    public async Task A_handler_that_calls_its_cancellation_something_else_does_not_change_why_the_call_ended()
    {
        await using TestServer server = await TestServer.StartAsync(TestServer.Watch(async (_, responses, call) =>
        {
            await responses.WriteAsync(new WatchResponse(), call.Cancellation);
            await Task.Delay(Timeout.Infinite, call.Cancellation).ContinueWith(static _ => { }, TaskScheduler.Default);
            throw EtcdErrors.WatchCanceled.ToException();
        }));
        using GrpcClient client = new(server.Uri);
        using GrpcStream hasty = await client.OpenAsync("/etcdserverpb.Watch/Watch", ("grpc-timeout", "100m"));
        GrpcResult late = await hasty.EndAsync();
        Assert.Equal((StatusCode.DeadlineExceeded, "context deadline exceeded"), (late.Code, late.Message));

        using GrpcStream watch = await client.OpenAsync("/etcdserverpb.Watch/Watch");
        Assert.NotNull(await watch.ReadAsync<WatchResponse>());
        Task stopping = server.Server.StopAsync(TestServer.MaxWait);
        GrpcResult result = await watch.EndAsync();
        Assert.Equal((StatusCode.Unavailable, "etcdserver: server stopped"), (result.Code, result.Message));
        await stopping.WaitAsync(TestServer.MaxWait);
    }

    [Fact]
    public async Task A_thousand_idle_connections_are_told_and_closed()
    {
        await using TestServer server = await TestServer.StartAsync(TestServer.Put());
        List<RawConnection> silent = new();
        List<RawConnection> idle = new();
        for (int i = 0; i < 500; i++)
        {
            silent.Add(new RawConnection(server.Uri));
            idle.Add(RawConnection.OpenHttp2(server.Uri));
        }

        Assert.All(idle, connection => Assert.NotNull(connection.ReadFrame(RawConnection.Settings)));

        await server.Server.StopAsync(TestServer.MaxWait).WaitAsync(TestServer.MaxWait);
        Assert.All(silent, connection => Assert.Equal("", connection.ReadToEnd()));
        Assert.All(idle, connection =>
        {
            Assert.NotNull(connection.ReadFrame(RawConnection.GoAway));
            while (connection.ReadFrame() is not null)
            {
                // Until closed.
            }
        });
        Assert.Throws<SocketException>(() => new RawConnection(server.Uri));
        silent.Concat(idle).ToList().ForEach(connection => connection.Dispose());
    }

    [Fact]
    public async Task Stopping_twice_is_stopping_once()
    {
        await using TestServer server = await TestServer.StartAsync(TestServer.Put());
        await Task.WhenAll(server.Server.StopAsync(TestServer.MaxWait), server.Server.StopAsync(TimeSpan.Zero));
        await server.Server.DisposeAsync();
    }
}
