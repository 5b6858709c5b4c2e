using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Protocol.Wire;
using Tenet.Simulation.BadDays;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;
using Tenet.State.Mvcc;

namespace Tenet.Simulation.Years;

/// <summary>An application, and a client that runs away now and then. Neither waits for answers, so both runs of a seed get the same requests.</summary>
internal sealed class YearLoad(World world)
{
    private const int Keys = 40;

    private static readonly ByteString RunawayPrefix = ByteString.CopyFromUtf8("/runaway/");

    /// <summary>From 1,000 to 8,000 bytes. The checkers keep every write, so the writes share them.</summary>
    private static readonly ByteString[] Values = [.. Enumerable.Sequence(1_000, 8_000, 10).Select(static bytes => ByteString.CopyFromUtf8($"{bytes}".PadRight(bytes)))];

    private readonly SeededRandom _random = new(~world.Plan.Seed);
    private readonly ClientPort[] _ports = [.. world.Members.Select(_ => world.Load.NewPort(Credentials.RootCertificate))];
    private int _runawayKeys;

    public long Writes { get; private set; }

    public long WrittenBytes { get; private set; }

    public long RunawayRefusals { get; private set; }

    /// <summary>The application's writes that have failed, with the times of their calls and answers.</summary>
    public List<(TimeSpan From, TimeSpan To, EtcdError Error)> Failures { get; } = [];

    public async Task<bool> LimitRunawayAsync() =>
        !(await CallAsync<QuotaList>(0, new PrefixQuota { Prefix = RunawayPrefix, Bytes = Year.QuotaBytes / 8 })).IsRefused;

    /// <summary>Plans the next day. Every third month is quiet, so the file empties.</summary>
    public void PlanDay(int day)
    {
        int writes = day / 30 % 3 == 2 ? 4 : 200;
        for (int i = 0; i <= writes; i++)
        {
            PutRequest put = i == 0 ? Put($"/kept/{day}", ByteString.CopyFrom(new byte[100])) : Put($"/app/{_random.Next(Keys)}", Values[_random.Next(Values.Length)]);
            Plan(target => WriteAsync(target, put));
        }

        if (day % 45 is >= 10 and < 13)
            PlanRunaway();
        if (day % 45 == 25)
            Plan(target => CallAsync<DeleteRangeResponse>(target, new DeleteRangeRequest { Key = RunawayPrefix, RangeEnd = PrefixRange.EndOf(RunawayPrefix) }));
    }

    /// <returns>What is wrong with a member's count of the runaway's bytes; null if nothing is.</returns>
    public async Task<string?> CheckAsync(int target)
    {
        RangeResponse? all = (await CallAsync<RangeResponse>(target, new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) })).Response;
        QuotaList? list = (await CallAsync<QuotaList>(target, new ListQuotasRequest())).Response;
        if (all is null || list?.Quotas.FirstOrDefault(static each => each.Quota.Prefix == RunawayPrefix) is not { } fill)
            return "it does not answer with its keys and the quota";
        int bytes = all.Kvs.Where(static pair => pair.Key.Span.StartsWith(RunawayPrefix.Span)).Sum(static pair => pair.CalculateSize());
        return fill.Bytes == bytes ? null : $"it counts {fill.Bytes} bytes of the runaway, which has {bytes}";
    }

    private static PutRequest Put(string key, ByteString value) => new() { Key = ByteString.CopyFromUtf8(key), Value = value };

    /// <summary>It makes new keys, and rewrites one. The quota of its prefix stops only the first.</summary>
    private void PlanRunaway()
    {
        for (int i = 0; i < 400; i++)
        {
            PutRequest put = Put($"/runaway/{(i % 2 == 0 ? 0 : ++_runawayKeys)}", Values[^1]);
            Plan(async target =>
            {
                if ((await CallAsync<PutResponse>(target, put)).Error?.Message.StartsWith("prefix quota exceeded", StringComparison.Ordinal) == true)
                    RunawayRefusals++;
            });
        }
    }

    private void Plan(Func<int, Task> call)
    {
        int target = _random.Next(world.Plan.Members);
        world.After(Year.Day * _random.NextDouble(), () => world.Load.Start(() => call(target)));
    }

    private async Task WriteAsync(int target, PutRequest put)
    {
        TimeSpan from = world.Time;
        Outcome<PutResponse> outcome = await CallAsync<PutResponse>(target, put);
        if (outcome.IsRefused)
        {
            Failures.Add((from, world.Time, outcome.Error));
            return;
        }

        Writes++;
        WrittenBytes += put.Value.Length;
    }

    /// <summary>Like a real client, it takes another member if its own refuses the connection, and repeats a call that a change of permissions has overtaken.</summary>
    private async Task<Outcome<T>> CallAsync<T>(int target, IMessage request)
        where T : class, IMessage, new()
    {
        if (world.Members.Prepend(world.Members[target]).FirstOrDefault(DayLoad.Listens) is not { } machine)
            return ClientLink.Broken;
        Operation? operation = request is PrefixQuota or ListQuotasRequest ? null : world.History.Invoke(request, _ports[machine.Index].Number, machine.MemberId, 0, world.Time);
        Outcome<T> outcome = await _ports[machine.Index].CallAsync<T>(machine, request, TimeSpan.FromSeconds(10), arrived: operation is null ? null : () => machine.Reached(operation));
        if (outcome.IsRefused)
            operation?.Fail(outcome.Error, world.History.Next(), world.Time);
        else
            operation?.Answer(outcome.Response, world.History.Next(), world.Time);
        return outcome.Error == EtcdErrors.AuthOldRevision ? await CallAsync<T>(target, request) : outcome;
    }
}
