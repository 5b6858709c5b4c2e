using Tenet.Client.Calls;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Checking;

namespace Tenet.Soak.Load;

/// <summary>A client that watches one prefix after another. It starts now, in the past, or before the last compaction.</summary>
internal sealed class Watcher(Calls calls, Recorder recorder, ICallInvoker client, SeededRandom random)
{
    private static readonly string[] s_prefixes = ["small", "small", "large", "churn"];

    public async Task RunAsync(CancellationToken stop)
    {
        while (await Pause.ForAsync(TimeSpan.FromSeconds(1), stop))
        {
            string prefix = s_prefixes[random.Next(s_prefixes.Length)];
            int revisionsBack = random.Chance(0.1) ? random.Next(15_000) : random.Next(300);
            WatchRecord record = new()
            {
                Request = new WatchCreateRequest
                {
                    Key = Keys.Of(prefix + "/"),
                    RangeEnd = Keys.Of(prefix + "0"),
                    StartRevision = random.Chance(0.3) ? 0 : Math.Max(1, recorder.Revision - revisionsBack),
                    PrevKv = random.Chance(0.3),
                },
            };
            calls.Update(() => calls.History.Watches.Add(record));
            TimeSpan end = RunLog.Now + TimeSpan.FromSeconds(random.Next(5, 60));
            await WatchStreams.ReadAsync(calls, client, record.Request, response =>
            {
                record.Responses.Add(response);
                return !response.Canceled && RunLog.Now < end;
            }, stop);
        }
    }
}
