using System.Text;
using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Foundation.Metrics;
using Tenet.Hosting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Rpc;
using Tenet.Server;

namespace Tenet.Ctl.Tests.Undoing;

internal sealed record ToolRun(int ExitCode, string Out, string Error)
{
    /// <summary>The arguments of the printed command that undoes the run, if none of them is quoted.</summary>
    public string[] Undo => Out.Split('\n').Single(static line => line.StartsWith("  tenetctl ", StringComparison.Ordinal)).Trim().Split(' ')[1..];

    /// <summary>Requires an exit code, and texts in the output or among the errors.</summary>
    public ToolRun Says(int exitCode, params string[] texts)
    {
        Assert.True(ExitCode == exitCode && texts.All((Out + Error).Contains), $"wanted {exitCode} and {string.Join(" | ", texts)}, but got {ExitCode} and\n{Out}{Error}");
        return this;
    }
}

/// <summary>A cluster, a client of it, and the tool.</summary>
internal sealed class Stage(string url, IAsyncDisposable? member = null) : IAsyncDisposable
{
    private GrpcServer? _relay;

    public TenetClient Client { get; } = new(new TenetClientOptions { Endpoints = [url] });

    /// <summary>What the tool calls.</summary>
    public string Endpoint { get; set; } = url;

    /// <summary>Stands between the tool and each of its transactions that may write, after <see cref="RelayAsync"/>.</summary>
    public Func<Func<Task<TxnResponse>>, Task<TxnResponse>> AroundTxn { get; set; } = static send => send();

    /// <summary>Called before each of the tool's reads, after <see cref="RelayAsync"/>.</summary>
    public Func<RangeRequest, Task> BeforeRange { get; set; } = static _ => Task.CompletedTask;

    public static async Task<Stage> StartAsync(Func<MemberOptions, MemberOptions>? configure = null, Func<TenetOptions, TenetOptions>? host = null)
    {
        // The backup commands call what a member advertises.
        string url = $"http://127.0.0.1:{Ports.Next()}";
        TenetOptions options = TenetOptions.InMemory() with { ListenClientUrls = [EtcdUrl.Parse(url)] };
        options = options with { Member = (configure?.Invoke(options.Member) ?? options.Member) with { BcryptCost = 4, AdvertiseClientUrls = [url] } };
        TenetMember member = await TenetMember.StartAsync(host?.Invoke(options) ?? options);
        return new Stage(url, member);
    }

    /// <summary>Runs the tool. With an answer, it has a terminal.</summary>
    public static async Task<ToolRun> RunAsync(string[] words, Func<Task<string>>? answer = null, CancellationToken cancellation = default)
    {
        using MemoryStream output = new();
        using MemoryStream error = new();
        using Typing input = new(answer);
        int code = await Task.Run(() => CommandTree.Create().RunAsync(words, new CommandConsole(input, output, error) { InputIsTerminal = answer is not null }, cancellation));
        return new ToolRun(code, Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()));
    }

    public Task<ToolRun> RunAsync(string line, Func<Task<string>>? answer = null, CancellationToken cancellation = default) =>
        RunAsync([$"--endpoints={Endpoint}", "--command-timeout=30s", "--dial-timeout=30s", .. line.Split(' ')], answer, cancellation);

    public Task RunUntilWellAsync(string line) =>
        Eventually.TrueAsync($"`{line}` succeeds", async complaint => await RunAsync(line) is var run && (run.ExitCode == 0 || complaint.Note(run.Out + run.Error)));

    /// <summary>Runs the tool, and does something between its preview and the yes.</summary>
    public Task<ToolRun> ConfirmAfterAsync(string line, Func<Task> meanwhile) => RunAsync(line, async () =>
    {
        await meanwhile();
        return "y\n";
    });

    public async Task<long> PutAsync(string key, string value, long lease = 0) => (await Client.Kv.PutAsync(key, value, new() { LeaseId = lease })).Revision;

    /// <summary>Puts the keys <c>/a/000</c> and so on, and returns the last revision.</summary>
    public async Task<long> FillAsync(int count, string value = "v") => (await Task.WhenAll(Enumerable.Range(0, count).Select(i => PutAsync($"/a/{i:000}", value)))).Max();

    public async Task<long> DeleteAsync(string prefix) =>
        (await Client.Invoker.UnaryAsync(KvMethods.DeleteRange, new() { Key = ByteString.CopyFromUtf8(prefix), RangeEnd = ByteString.CopyFromUtf8(prefix + "~") }, CallOptions.None)).Header.Revision;

    public Task GrantAsync(long lease) => Client.Leases.GrantAsync(TimeSpan.FromHours(1), lease);

    /// <summary>All keys as <c>key=value</c> or <c>key=value@lease</c>, a byte a character.</summary>
    public async Task<string[]> KeysAsync() =>
    [
        .. (await Client.Kv.RangeAsync(KeyRange.All)).Items.Select(
            static each => $"{Encoding.Latin1.GetString(each.Key.Span)}={Encoding.Latin1.GetString(each.Value.Span)}{(each.LeaseId == 0 ? "" : $"@{each.LeaseId}")}"),
    ];

    /// <summary>Lets the tool call a server that passes reads and transactions on, and knows nothing of Tenet's own services.</summary>
    public Task RelayAsync() => StartRelayAsync([]);

    /// <summary>The same, but it passes changes on too, without their authors. An older member does that for revisions that it got in a snapshot.</summary>
    public Task RelayWithoutAuthorsAsync()
    {
        var changes = ClientMethod.Of(Routes.Changes);
        return StartRelayAsync([new ServerStreamMethod<ChangesRequest, ChangesResponse>(changes.Path, changes.RequestCodec, changes.ResponseCodec, async (request, responses, context) =>
        {
            await foreach (ChangesResponse response in Client.Invoker.ServerStreamAsync(changes, request, CallOptions.None, context.Cancellation))
            {
                foreach (RevisionChanges revision in response.Revisions)
                    revision.Author = null;
                await responses.WriteAsync(response, context.Cancellation);
            }
        })]);
    }

    public async ValueTask DisposeAsync()
    {
        await (_relay?.DisposeAsync() ?? default);
        await Client.DisposeAsync();
        await (member?.DisposeAsync() ?? default);
    }

    private async Task StartRelayAsync(Method[] more)
    {
        Method[] methods =
        [
            .. more,
            Passed(KvMethods.Txn, (request, send) => request.Failure.Count > 0 ? send() : AroundTxn(send)),
            Passed(KvMethods.Range, async (request, send) =>
            {
                await BeforeRange(request);
                return await send();
            }),
        ];
        _relay = await GrpcServer.StartAsync(new() { Listeners = [new("http://127.0.0.1:0")], Methods = methods, Metrics = new MetricRegistry() });
        Endpoint = _relay.Urls[0];
    }

    private UnaryMethod<TRequest, TResponse> Passed<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, Func<TRequest, Func<Task<TResponse>>, Task<TResponse>> around)
        where TRequest : class
        where TResponse : class
        => new(method.Path, method.RequestCodec, method.ResponseCodec, async (request, _) =>
        {
            try
            {
                return await around(request, () => Client.Invoker.UnaryAsync(method, request, CallOptions.None));
            }
            catch (CallException failure)
            {
                throw new EtcdError(failure.Code, failure.Message).ToException();
            }
        });

    private sealed class Typing(Func<Task<string>>? answer) : MemoryStream
    {
        public override int Read(byte[] buffer, int offset, int count) =>
            Interlocked.Exchange(ref answer, null) is { } once ? Encoding.UTF8.GetBytes(once().GetAwaiter().GetResult(), buffer.AsSpan(offset, count)) : 0;
    }
}
