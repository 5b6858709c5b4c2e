using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Tests.Servers;

/// <summary>Servers that give numbered tickets, and answer the writes at any of them from one script. After the script, writes succeed.</summary>
internal sealed class ScriptedMembers : IAsyncDisposable
{
    private readonly List<FakeServer> _servers = [];
    private readonly ConcurrentQueue<Func<HttpContext, Task>> _script = new();
    private readonly ConcurrentQueue<Seen> _writes = new();
    private int _tickets;

    /// <summary>Gets the number of the question, from 1.</summary>
    public Func<HttpContext, int, Task> AnswerTicket { get; set; } = GiveTicketAsync;

    public IList<string> Endpoints => [.. _servers.Select(static server => server.Endpoint)];

    /// <summary>How often a ticket was asked for.</summary>
    public int Tickets => Volatile.Read(ref _tickets);

    public IReadOnlyList<Seen> Writes => [.. _writes];

    public static async Task<ScriptedMembers> StartAsync(int count, params EtcdError[] script)
    {
        ScriptedMembers members = new();
        members.Refuse(script);
        for (int i = 0; i < count; i++)
        {
            int server = i;
            members._servers.Add(await FakeServer.StartAsync(context => members.AnswerAsync(context, server), takesIds: true));
        }

        return members;
    }

    public static Task GiveTicketAsync(HttpContext context, int number) => FakeServer.AnswerAsync(context, new TicketResponse { Ticket = $"t{number}" });

    public void Refuse(params EtcdError[] errors)
    {
        foreach (EtcdError error in errors)
            Then(context => FakeServer.RefuseAsync(context, error));
    }

    public void Then(Func<HttpContext, Task> answer) => _script.Enqueue(answer);

    public TenetClient Client(Action<TenetClientOptions>? configure = null)
    {
        TenetClientOptions options = new() { Endpoints = Endpoints, DialTimeout = Eventually.Limit, CallTimeout = TimeSpan.FromHours(1) };
        configure?.Invoke(options);
        return new TenetClient(options);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (FakeServer server in _servers)
            await server.DisposeAsync();
    }

    private Task AnswerAsync(HttpContext context, int server)
    {
        string path = context.Request.Path;
        if (path == Routes.Ticket.Path)
            return AnswerTicket(context, Interlocked.Increment(ref _tickets));
        if (path == KvMethods.Range.Path || path == ClusterMethods.MemberList.Path)
            return FakeServer.AnswerAsync(context, new RangeResponse { Header = new() });
        IHeaderDictionary headers = context.Request.Headers;
        _writes.Enqueue(new(server, path, headers[WriteMetadata.Id], headers[WriteMetadata.Ticket], headers[WriteMetadata.Repeat] == "true", headers["token"]));
        return _script.TryDequeue(out Func<HttpContext, Task>? answer) ? answer(context) : FakeServer.AnswerAsync(context, new PutResponse { Header = new() { Revision = 7 } });
    }

    /// <summary>An attempt at a write.</summary>
    internal sealed record Seen(int Server, string Path, string? Id, string? Ticket, bool IsRepeat, string? Token);
}
