using System.Globalization;
using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Workload;

/// <summary>A program that writes many small values, hundreds at a time on one connection: the cheapest way to a long log.</summary>
internal sealed class Import(World world, ClientPort port, SeededRandom random)
{
    private const int TogetherMax = 1_000;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    private static readonly InlineContext Inline = new();

    private int _values;

    /// <summary>Writes about so many values, more calls if some are lost. To be awaited by clients' code.</summary>
    public async Task RunAsync(int count)
    {
        while (count > 0 && !world.Load.IsStopping)
        {
            SimMember target = world.PickForClient(random);
            var operations = new Operation[Math.Min(count, random.Next(1, TogetherMax + 1))];
            for (int i = 0; i < operations.Length; i++)
                operations[i] = world.History.Invoke(Next(), port.Number, target.MemberId, 0, world.Time);
            world.Trace.Add(world.Now, TraceKind.Client, "i", target.Index, operations.Length, "imports");
            int written = await WriteAsync(target, operations);
            world.Trace.Add(world.Now, TraceKind.Client, "i", target.Index, written, "imported");

            // What was lost counts in part, so that a cluster in trouble is not asked without end.
            count -= Math.Max(written, operations.Length / 2 + 1);
            if (written < operations.Length)
                await world.Delay(TimeSpan.FromMilliseconds(random.Next(500)));
        }
    }

    private async Task<int> WriteAsync(SimMember target, Operation[] operations)
    {
        (PutResponse? Response, EtcdError? Error)[] answers = [];
        TaskCompletionSource<EtcdError?> status = new();
        ClientLink link = new(world, port, status.SetResult);
        link.Limit(MaxWait);
        link.Open(target, async () =>
        {
            foreach (Operation operation in operations)
                target.Reached(operation);
            answers = await PutAll(link, operations);
            return null;
        });
        if (await status.Task is not null)
            return 0;

        int written = 0;
        for (int i = 0; i < answers.Length; i++)
        {
            if (answers[i].Response is { } response)
            {
                operations[i].Answer(response, world.History.Next(), world.Time);
                world.Answered(response);
                written++;
            }
            else
            {
                operations[i].Fail(answers[i].Error!, world.History.Next(), world.Time);
            }
        }

        return written;
    }

    /// <summary>A thousand answers that wait to be chosen by lot would cost more than the writes: each call goes on as soon as it is completed.</summary>
    private static Task<(PutResponse? Response, EtcdError? Error)[]> PutAll(ClientLink link, Operation[] operations)
    {
        SynchronizationContext? before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(Inline);
        try
        {
            return Task.WhenAll(operations.Select(operation => PutAsync(link, (PutRequest)operation.Request)));
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(before);
        }
    }

    private static async Task<(PutResponse? Response, EtcdError? Error)> PutAsync(ClientLink link, PutRequest request)
    {
        PutResponse? response = null;
        SimCall call = link.Begin(new CallHead(CallHead.PathOf(request), Token: null, Pace.Prompt), bytes => response = PutResponse.Parser.ParseFrom(bytes));
        EtcdError? error = await call.RunAsync(request.ToByteArray());
        return (response, error);
    }

    private PutRequest Next() => new()
    {
        Key = ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"i{random.Next(20)}")),
        Value = ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"{port.Number}-{_values++}")),
    };

    private sealed class InlineContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
            SynchronizationContext? before = Current;
            SetSynchronizationContext(this);
            try
            {
                d(state);
            }
            finally
            {
                SetSynchronizationContext(before);
            }
        }

        public override SynchronizationContext CreateCopy() => this;
    }
}
