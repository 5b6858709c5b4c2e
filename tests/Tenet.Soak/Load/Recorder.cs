using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Soak.Load;

/// <summary>Fills the model from a watcher of all keys, because the members compact their history. After a fault it resumes at any member.</summary>
internal sealed class Recorder(Calls calls, Leases leases, ICallInvoker client)
{
    private long _revision = 1;

    public long Revision => Volatile.Read(ref _revision);

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            WatchCreateRequest all = new() { Key = ByteString.CopyFromUtf8("/"), RangeEnd = ByteString.CopyFromUtf8("0"), StartRevision = Revision + 1 };
            await WatchStreams.ReadAsync(calls, client, all, Take, stop);
        }
    }

    private bool Take(WatchResponse response)
    {
        SoakFailedException.ThrowUnless(response.CompactRevision == 0, $"revision {Revision + 1} is compacted, although it is younger than the retention: {response}");
        foreach (IGrouping<long, Event> revision in response.Events.GroupBy(static change => change.Kv.ModRevision))
            calls.Update(() => Append([.. revision]));
        return !response.Canceled;
    }

    private void Append(Event[] changes)
    {
        if (calls.Model.Append(changes) is { } contradiction)
            throw new SoakFailedException($"the watcher of all keys: {contradiction}");
        long revision = calls.Model.Revision;
        foreach (Event change in changes)
        {
            if (change.Kv.Lease != 0)
                leases.GotKey(change.Kv.Lease);
            else if (change.Type == Event.Types.EventType.Delete && calls.Model.Find(change.Kv.Key, revision - 1) is { Lease: not 0 and var lease })
                leases.LostKey(lease, revision);
        }

        Volatile.Write(ref _revision, revision);
    }
}
