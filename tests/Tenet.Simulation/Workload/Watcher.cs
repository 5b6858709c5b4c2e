using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Workload;

/// <summary>
/// A client that watches: one watcher on one stream at a time. When the stream breaks it goes on at another member after the revision of the
/// last header; when that is compacted, from the first that is left.
/// </summary>
internal sealed class Watcher(World world, ClientPort port, SeededRandom random, int number, bool isBulk)
{
    /// <summary>A watcher on a healed cluster is created and has everything within this time.</summary>
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(2);

    private readonly WatchCreateRequest _wish = Wish(random, isBulk);
    private ClientLink? _stream;
    private WatchRecord? _record;
    private long _next;
    private long _openedAt;
    private int _streams;
    private bool _stopping;

    /// <summary>Opens the first stream.</summary>
    public void Begin()
    {
        _next = random.Chance(0.5) ? 0 : 1 + random.Next(3);
        world.After(random.Next(3000) * TimeSpan.TicksPerMillisecond, Open);
        PlanWhim();
    }

    /// <summary>The world is at its end, and the client goes away.</summary>
    /// <param name="revision">What must have arrived by now.</param>
    public void Finish(long revision)
    {
        _stopping = true;
        if (_record is not null && world.Now - _openedAt >= CatchUpMax.Ticks)
            _record.MustReach = revision;
        _stream?.Close();
    }

    private static WatchCreateRequest Wish(SeededRandom random, bool isBulk)
    {
        WatchCreateRequest wish = new()
        {
            Key = ByteString.CopyFromUtf8("k"),
            RangeEnd = ByteString.CopyFromUtf8("l"),
            PrevKv = random.Chance(isBulk ? 0.7 : 0.3),
            ProgressNotify = random.Chance(0.5),
            Fragment = random.Chance(isBulk ? 0.5 : 0.2),
        };
        if (isBulk)
        {
            (wish.Key, wish.RangeEnd) = (BulkClient.First, BulkClient.End);
        }
        else if (random.Chance(0.3))
        {
            wish.Key = ByteString.CopyFromUtf8("k1");
            wish.RangeEnd = ByteString.Empty;
        }

        if (random.Chance(0.2))
            wish.Filters.Add(random.Chance(0.5) ? WatchCreateRequest.Types.FilterType.Noput : WatchCreateRequest.Types.FilterType.Nodelete);
        return wish;
    }

    private void Open() => world.Load.Start(OpenAsync);

    private async Task OpenAsync()
    {
        while (!_stopping)
        {
            SimMember target = world.PickForClient(random);

            // A login is an entry, and the log must come to rest at the end.
            if (port.NeedsLogin && world.Load.IsStopping)
                return;
            if (await port.LogInAsync(target))
            {
                Watch(target);
                return;
            }

            await world.Delay(TimeSpan.FromMilliseconds(random.Next(10, 500)));
        }
    }

    private void Watch(SimMember target)
    {
        WatchCreateRequest request = _wish.Clone();
        request.StartRevision = _next;
        int opened = ++_streams;
        _openedAt = world.Now;
        WatchRecord record = world.History.Watch(request.Clone(), target.MemberId);
        _record = record;
        world.Trace.Add(world.Now, TraceKind.Client, $"w{number}", target.Index, _next, "watches");
        Pace pace = isBulk
            ? new Pace(random.Logarithmic(512, 16_384), 0.2, TimeSpan.FromMilliseconds(random.Logarithmic(300, 5_000)))
            : new Pace(random.Logarithmic(64, 65_536), 0.01, TimeSpan.FromMilliseconds(600));
        PermissionChecker permissions = new(world, port.User, request);
        _stream = port.Open<WatchResponse>(
            target,
            new CallHead(CallHead.Watch, port.Token, pace),
            new WatchRequest { CreateRequest = request },
            () => permissions.Arrived(target),
            response => OnResponse(record, permissions, opened, response),
            error => OnEnded(opened, error));
    }

    private void OnResponse(WatchRecord record, PermissionChecker permissions, int opened, WatchResponse response)
    {
        if (opened != _streams)
            return;
        record.Responses.Add(response);
        world.Trace.Add(world.Now, TraceKind.Client, $"w{number}", response.Events.Count, response.Header.Revision, response);
        world.Calls.Add(CallEvent.WatchFragments, response.Fragment);
        if (response.Created)
            permissions.Ended(response.Canceled ? response.CancelReason : null);
        if (response.Canceled)
        {
            port.NoteRefusal(port.Token, response.CancelReason);
            _next = Math.Max(_next, response.CompactRevision);
            Reopen(pauseMax: response.Created ? 2_000 : 200);
            return;
        }

        _next = Math.Max(_next, response.Header.Revision + 1);
    }

    private void OnEnded(int opened, EtcdError? error)
    {
        if (opened != _streams)
            return;
        world.Trace.Add(world.Now, TraceKind.Client, $"w{number}", 0, 1, error?.Message ?? "the watch broke");
        _record = null;
        world.After(random.Next(10, 500) * TimeSpan.TicksPerMillisecond, Open);
    }

    private void Reopen(int pauseMax)
    {
        _record = null;
        _streams++;
        _stream?.Close();
        _stream = null;
        world.After(random.Next(1, pauseMax) * TimeSpan.TicksPerMillisecond, Open);
    }

    /// <summary>Now and then it asks for progress, or goes to another member.</summary>
    private void PlanWhim() => world.After(random.Next(200, 4000) * TimeSpan.TicksPerMillisecond, () =>
    {
        if (_stopping)
            return;
        if (_record is not null && random.Chance(0.7))
            _stream!.Send(new WatchRequest { ProgressRequest = new WatchProgressRequest() }.ToByteArray());
        else if (_record is not null && random.Chance(0.3))
            Reopen(pauseMax: 200);
        PlanWhim();
    });
}
