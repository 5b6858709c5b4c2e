using System.Net.WebSockets;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Rpc.Http;
using Tenet.Rpc.Tests.Support;

namespace Tenet.Rpc.Tests.Limits;

/// <summary>Who waits and who is shed while memory is short.</summary>
public sealed class BudgetTests : ICallOwner
{
    private const int Capacity = 8 << 20;

    private readonly UsageLedger _ledger = new(Capacity, TimeSpan.FromSeconds(1), new RecordingLog());

    void ICallOwner.Cut(CallAccount call, EtcdError reason)
    {
        // These calls keep their memory.
    }

    [Fact]
    public async Task A_request_passes_an_answer_that_waits_for_the_memory_of_requests()
    {
        ConnectionAccount connection = _ledger.Connect(remote: null, commonName: null, isTls: false, static () => { });
        CallAccount answer = connection.Open(this, token: null, now: 0);
        CallAccount request = connection.Open(this, token: null, now: 0);
        request.Charge(Capacity);

        Task answering = answer.ReserveAsync(100_000, CancellationToken.None).AsTask();
        await request.ReserveRequestAsync(500_000, CancellationToken.None).AsTask().WaitAsync(TestServer.MaxWait);
        Assert.False(answering.IsCompleted);

        request.End();
        await answering.WaitAsync(TestServer.MaxWait);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public async Task Idle_connections_are_closed_for_a_starving_call_but_not_its_own(int place)
    {
        VirtualClock clock = new();
        UsageLedger ledger = new(64 << 10, TimeSpan.FromSeconds(1), new RecordingLog(), scheduler: new Scheduler(clock));
        var connections = new ConnectionAccount[6];
        foreach (int i in Enumerable.Range(0, connections.Length))
            connections[i] = ledger.Connect(remote: null, commonName: null, isTls: false, () => connections[i].Closed());

        CallAccount call = connections[place].Open(this, token: null, now: 0);
        Task reserving = call.ReserveAsync(ledger.Budget.ReservationMax, CancellationToken.None).AsTask();
        await clock.AdvanceUntilAsync("the call has its memory", () => reserving.IsCompleted);
        Assert.Contains(connections, static connection => connection.Own.ShedReason is not null);
        Assert.Null(connections[place].Own.ShedReason);
    }

    [Fact]
    public async Task A_large_call_gets_its_memory_while_small_ones_pass_it()
    {
        VirtualClock clock = new();
        UsageLedger ledger = new(64 << 10, TimeSpan.FromSeconds(1), new RecordingLog(), scheduler: new Scheduler(clock));
        var connections = new ConnectionAccount[6];
        foreach (int i in Enumerable.Range(0, connections.Length))
            connections[i] = ledger.Connect(remote: null, commonName: null, isTls: false, () => connections[i].Closed());

        Task reserving = connections[0].Open(this, token: null, now: 0).ReserveAsync(ledger.Budget.ReservationMax, CancellationToken.None).AsTask();
        for (int i = 0; i < 100 && !reserving.IsCompleted; i++)
        {
            CallAccount small = connections[0].Open(this, token: null, now: 0);
            await small.ReserveRequestAsync(100, CancellationToken.None).AsTask().WaitAsync(TestServer.MaxWait);
            small.End();
            clock.Advance(TimeSpan.FromMilliseconds(200));
        }

        await reserving.WaitAsync(TestServer.MaxWait);
    }

    [Fact]
    public async Task A_WebSocket_between_two_messages_is_not_stalled_and_is_told_if_it_is_shed()
    {
        TaskCompletionSource<CallAccount> waits = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TestServer server = await TestServer.StartAsync(
            options => options with { Usage = _ledger, Listeners = [new RpcListener("http://127.0.0.1:0") { Gateway = true, Access = HttpAccess.Everybody }] },
            TestServer.Watch(async (requests, _, call) =>
            {
                await requests.ReadAsync(CancellationToken.None);
                ValueTask<WatchRequest?> next = requests.ReadAsync(CancellationToken.None);
                waits.SetResult(call.Account);
                await next;
            }));
        using CancellationTokenSource limit = new(TestServer.MaxWait);
        using ClientWebSocket socket = new();
        await socket.ConnectAsync(new Uri($"ws://{server.Uri.Authority}/v3/watch"), limit.Token);
        await socket.SendAsync("{}"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, limit.Token);
        CallAccount account = await waits.Task.WaitAsync(limit.Token);

        Assert.False(account.IsStalledFor(TimeSpan.Zero));

        account.Shed(_ledger.ShedReason);
        byte[] line = new byte[1000];
        WebSocketReceiveResult received = await socket.ReceiveAsync(line, limit.Token);
        Assert.Contains("short of memory", System.Text.Encoding.UTF8.GetString(line, 0, received.Count), StringComparison.Ordinal);
    }
}
