using Microsoft.AspNetCore.Http;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Tests;

/// <summary>When the client asks for the tickets of its writes.</summary>
public sealed class TicketTests
{
    private readonly VirtualClock _clock = new();

    [Fact]
    public async Task Writes_share_a_ticket_and_renew_it_without_waiting_unless_it_is_very_old()
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1);
        await using TenetClient client = members.Client(options => options.On(_clock));
        await client.Kv.GetAsync("a");
        Assert.Equal(0, members.Tickets);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => TicketOfPutAsync(client, members)));
        Assert.All(members.Writes, static write => Assert.Equal("t1", write.Ticket));

        TaskCompletionSource released = new();
        members.AnswerTicket = async (context, number) =>
        {
            await released.Task;
            await ScriptedMembers.GiveTicketAsync(context, number);
        };
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("t1", await TicketOfPutAsync(client, members));
        released.SetResult();
        await Eventually.TrueAsync("the new ticket is used", async _ => await TicketOfPutAsync(client, members) == "t2");

        _clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("t3", await TicketOfPutAsync(client, members));
        Assert.Equal(3, members.Tickets);
    }

    [Theory]
    [InlineData("unimplemented", 60)]
    [InlineData("403", 60)]
    [InlineData("malformed", 60)]
    [InlineData("empty", 1)]
    [InlineData("500", 1)]
    [InlineData("503", 1)]
    [InlineData("overloaded", 1)]
    public async Task Without_a_ticket_writes_are_plain_and_the_endpoint_is_asked_again_later(string answer, int seconds)
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1);
        members.AnswerTicket = (context, number) => number > 1 ? ScriptedMembers.GiveTicketAsync(context, number) : answer switch
        {
            "unimplemented" => FakeServer.RefuseAsync(context, new(StatusCode.Unimplemented, "unknown service")),
            "overloaded" => FakeServer.RefuseAsync(context, EtcdErrors.TooManyRequests),
            "malformed" => FakeServer.AnswerAsync(context, new TicketResponse { Ticket = "a\r\nb" }),
            "empty" => FakeServer.AnswerAsync(context, new TicketResponse()),
            _ => Results.StatusCode(int.Parse(answer, null)).ExecuteAsync(context),
        };
        await using TenetClient client = members.Client(options => options.On(_clock));
        Assert.Null(await TicketOfPutAsync(client, members));
        _clock.Advance(TimeSpan.FromSeconds(seconds - 0.1));
        for (int i = 0; i < 20; i++)
            Assert.Null(await TicketOfPutAsync(client, members));
        Assert.Equal(1, members.Tickets);
        _clock.Advance(TimeSpan.FromSeconds(0.1));
        await Eventually.TrueAsync("writes have a ticket", async _ => await TicketOfPutAsync(client, members) == "t2");
    }

    [Fact]
    public async Task A_rare_write_does_not_go_plain_for_an_old_refusal()
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1);
        members.AnswerTicket = static (context, number) => number > 1 ? ScriptedMembers.GiveTicketAsync(context, number) : FakeServer.AnswerAsync(context, new TicketResponse());
        await using TenetClient client = members.Client(options => options.On(_clock));
        Assert.Null(await TicketOfPutAsync(client, members));
        _clock.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal("t2", await TicketOfPutAsync(client, members));
    }

    [Fact]
    public async Task A_ticket_that_does_not_come_leaves_the_write_most_of_its_time()
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1);
        members.AnswerTicket = static (context, _) => Task.Delay(Timeout.Infinite, context.RequestAborted);
        await using TenetClient client = members.Client(options => options.On(_clock).CallTimeout = TimeSpan.FromSeconds(4));
        Task<string?> put = TicketOfPutAsync(client, members);
        await _clock.ElapseAsync(TimeSpan.FromSeconds(1));
        Assert.Null(await put);
    }

    [Fact]
    public async Task An_endpoint_that_dies_during_the_question_does_not_get_the_write()
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(2);
        int dying = 0;
        members.AnswerTicket = (context, number) =>
        {
            if (number > 1)
                return ScriptedMembers.GiveTicketAsync(context, number);
            dying = context.Connection.LocalPort;
            return FakeServer.RefuseAsync(context, EtcdErrors.Stopped);
        };
        await using TenetClient client = members.Client();
        Assert.Equal("t2", await TicketOfPutAsync(client, members));
        Assert.NotEqual($"127.0.0.1:{dying}", members.Endpoints[Assert.Single(members.Writes).Server]);
    }

    [Fact]
    public async Task A_caller_with_a_bad_token_costs_no_other_caller_its_ticket()
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1);
        TaskCompletionSource released = new();
        members.AnswerTicket = async (context, number) =>
        {
            await released.Task;
            await (context.Request.Headers["token"] == "good" ? ScriptedMembers.GiveTicketAsync(context, number) : FakeServer.RefuseAsync(context, EtcdErrors.InvalidAuthToken));
        };
        await using ClientInvoker invoker = new(new TenetClientOptions { Endpoints = members.Endpoints, DialTimeout = Eventually.Limit });
        Task bad = invoker.UnaryAsync(KvMethods.Put, new PutRequest(), new CallOptions { Metadata = [new("token", "bad")] });
        await Eventually.TrueAsync("the question has arrived", () => members.Tickets == 1);
        Task good = invoker.UnaryAsync(KvMethods.Put, new PutRequest(), new CallOptions { Metadata = [new("token", "good")] });
        released.SetResult();
        await Task.WhenAll(bad, good).WaitAsync(Eventually.Limit);
        await invoker.UnaryAsync(KvMethods.Put, new PutRequest(), new CallOptions { Metadata = [new("token", "other")] });
        Assert.Equal([("bad", null), ("good", "t2"), ("other", "t2")], members.Writes.Select(static write => (write.Token, write.Ticket)).Order());
    }

    [Fact]
    public async Task A_ticket_ends_with_its_epoch()
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1);
        foreach (long revision in (long[])[50, 20])
            members.Then(context => FakeServer.AnswerAsync(context, new PutResponse { Header = new() { ClusterId = 1, Revision = revision } }));
        await using TenetClient client = members.Client(options => options.On(_clock));
        Assert.Equal("t1", await TicketOfPutAsync(client, members));
        Assert.Equal("t1", await TicketOfPutAsync(client, members));
        Assert.Equal("t2", await TicketOfPutAsync(client, members));
    }

    private static async Task<string?> TicketOfPutAsync(TenetClient client, ScriptedMembers members)
    {
        await client.Kv.PutAsync("a", "b").WaitAsync(Eventually.Limit);
        return members.Writes[^1].Ticket;
    }
}
