using Google.Protobuf;
using Tenet.Foundation.Files;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Mvcc;
using Tenet.State.Tests.Apply;
using Tenet.State.Tests.Watch;
using Tenet.State.Watch;
using static Tenet.Protocol.Etcdserverpb.RangeRequest.Types;
using static Tenet.State.Tests.Mvcc.StoreFixture;

namespace Tenet.State.Tests.Mvcc;

/// <summary>
/// Pages, last keys, watches and scans of changes against a list of all events. Between their steps the store is written, compacted, spilled and
/// replaced by a snapshot. Between rounds it restarts.
/// </summary>
public sealed class PastReadModelTests : IDisposable
{
    private const int Keys = 2_000;

    private readonly StateFixture _leader = InstallTests.Begin();
    private readonly List<Event> _events = [];
    private readonly SortedDictionary<string, List<Event>> _byKey = new(StringComparer.Ordinal);
    private StateFixture _member = InstallTests.Begin();
    private SeededRandom _random = new(0);
    private IDisposable? _spill;

    public static TheoryData<int> ManySeeds => [.. Enumerable.Range(100, 60)];

    private MvccStore Store => _member.Store;

    public void Dispose()
    {
        _spill?.Dispose();
        _leader.Dispose();
        _member.Dispose();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Reads_of_the_past_answer_as_the_model_does(int seed)
    {
        _random = new SeededRandom((ulong)seed);
        for (int round = 0; round < 6; round++)
        {
            Store.Limits = new ReadLimits { StepBytes = _random.Next(200, 9_000) };
            for (int i = round == 0 ? 1_500 : 300; i > 0; i--)
                Write(_member, _leader);
            CheckList(SortOrder.None);
            CheckList(SortOrder.Descend);
            CheckTransaction();
            CheckWatchers();
            CheckChanges();
            CheckPinnedBehindCompaction();
            EndSpill();
            if (_random.Chance(0.5))
                _member = _member.Reopen();
        }
    }

    [Theory]
    [Trait("Run", "Long")]
    [MemberData(nameof(ManySeeds))]
    public void Reads_of_the_past_answer_as_the_model_does_for_many_seeds(int seed) => Reads_of_the_past_answer_as_the_model_does(seed);

    // The smallest key is also the end that means "no limit".
    private static string Name(int key) => key <= 0 ? "\0" : $"k{key:d4}";

    private static bool Contains(string start, string end, string key) =>
        end == "" ? key == start : string.CompareOrdinal(key, start) >= 0 && (end == "\0" || string.CompareOrdinal(key, end) < 0);

    private static KeyValue? StateAt(List<Event> events, long at) =>
        events.FindLast(change => change.Kv.ModRevision <= at) is { Type: Event.Types.EventType.Put } put ? put.Kv : null;

    private static void AssertEqual(RangeResponse expected, RangeResponse actual)
    {
        Assert.Equal((expected.Count, expected.More), (actual.Count, actual.More));
        Assert.True(expected.Kvs.Equals(actual.Kvs));
    }

    private long PastRevision()
    {
        int readable = (int)(Store.CurrentRevision - Math.Max(1, Store.CompactRevision));
        return Store.CurrentRevision - Math.Min(readable, _random.Next(_random.Chance(0.3) ? 40 : readable + 200));
    }

    private RangeRequest RandomRange(long revision, SortOrder order) => new()
    {
        Key = Bytes(Name(_random.Next(-Keys / 2, Keys / 2))),
        RangeEnd = Bytes(_random.Chance(0.5) ? "\0" : Name(_random.Next(Keys / 3, Keys))),
        Revision = revision,
        SortOrder = order,
        Limit = _random.Chance(0.1) ? 0 : _random.Next(40, 400),
        CountOnly = _random.Chance(0.1),
        MinModRevision = _random.Chance(0.2) ? PastRevision() : 0,
    };

    private (string Key, string End) RandomWatchedRange()
    {
        int key = _random.Next(30);
        return (Name(key), _random.Chance(0.4) ? "" : Name(key + _random.Next(1, _random.Chance(0.8) ? 20 : Keys)));
    }

    private RangeResponse Expected(RangeRequest request)
    {
        (string start, string end) = (request.Key.ToStringUtf8(), request.RangeEnd.ToStringUtf8());
        long at = request.Revision > 0 ? request.Revision : long.MaxValue;
        List<KeyValue> all = [.. _byKey.Where(pair => Contains(start, end, pair.Key)).Select(pair => StateAt(pair.Value, at)).OfType<KeyValue>()];
        List<KeyValue> accepted = all.FindAll(found => !request.CountOnly && found.ModRevision >= request.MinModRevision);
        if (request.SortOrder == SortOrder.Descend)
            accepted.Reverse();
        int limit = request.Limit > 0 ? (int)request.Limit : int.MaxValue;
        return new RangeResponse { Count = all.Count, More = accepted.Count > limit, Kvs = { accepted.Take(limit) } };
    }

    private IEnumerable<Event> EventsOf(string key, string end, long after) =>
        _events.Where(change => change.Kv.ModRevision > after && Contains(key, end, change.Kv.Key.ToStringUtf8()));

    /// <summary>Makes the changes of the next revision. Each enters the model when it is enumerated.</summary>
    private IEnumerable<RequestOp> RandomChanges(int countMax)
    {
        long revision = _leader.Store.CurrentRevision + 1;
        foreach (string key in Enumerable.Range(0, countMax).Select(_ => Name(_random.Next(_random.Chance(0.1) ? 40 : Keys))).Distinct())
        {
            _byKey.TryAdd(key, []);
            KeyValue? previous = StateAt(_byKey[key], revision);
            bool deletes = previous is not null && _random.Chance(0.4);
            KeyValue next = new() { Key = Bytes(key), ModRevision = revision };
            if (!deletes)
                (next.Value, next.CreateRevision, next.Version) = (Bytes($"{_events.Count}"), previous?.CreateRevision ?? revision, (previous?.Version ?? 0) + 1);
            _events.Add(new Event { Type = deletes ? Event.Types.EventType.Delete : Event.Types.EventType.Put, Kv = next, PrevKv = previous });
            _byKey[key].Add(_events[^1]);
            yield return deletes ? new RequestOp { RequestDeleteRange = new() { Key = next.Key } } : new RequestOp { RequestPut = new() { Key = next.Key, Value = next.Value } };
        }
    }

    private void Write(params StateFixture[] states)
    {
        InternalRaftRequest request = new() { Txn = new TxnRequest { Success = { RandomChanges(_random.Chance(0.05) ? 30 : 1) } } };
        foreach (StateFixture state in states)
            Assert.Null(state.Apply(request).Error);
    }

    private void EndSpill()
    {
        _spill?.Dispose();
        _spill = null;
    }

    private void Disturb(bool mayInstall = true)
    {
        Write(_member, _leader);
        Store.RunCompactionBatch(_random.Next(1, 100));
        _leader.Store.RunCompactionBatch(_random.Next(1, 100));
        switch (_random.Next(40))
        {
            case 0 or 1:
                _spill ??= Store.SpillIndex(_member.Files.Open("/member/spill", FileOpenMode.Truncate, FileAccess.ReadWrite), static file => file.Dispose());
                break;
            case 2:
                EndSpill();
                break;
            case 3:
                _member.Backend.CommitNow();
                break;
            case 4 when mayInstall:
                Write(_leader);
                _member.Install(_leader.Image(), _leader);
                EndSpill();
                break;
        }
    }

    private RangeResponse Finish(PendingAnswer answer, bool mayInstall)
    {
        foreach (ReadStep _ in answer.Keep())
            Disturb(mayInstall);
        answer.Fill();
        return (RangeResponse)answer.Response;
    }

    private void CheckList(SortOrder order)
    {
        RangeRequest request = RandomRange(_random.Chance(0.2) ? 0 : PastRevision(), order);
        while (true)
        {
            using PendingAnswer answer = new RangeReader(Store).Open(request).Response!;
            RangeResponse expected = Expected(request);
            AssertEqual(expected, Finish(answer, mayInstall: true));
            if (!expected.More)
                return;
            if (order == SortOrder.Descend)
                request.RangeEnd = expected.Kvs[^1].Key;
            else
                request.Key = ByteString.CopyFrom([.. expected.Kvs[^1].Key, 0]);
        }
    }

    private void CheckPinnedBehindCompaction()
    {
        RangeRequest request = RandomRange(PastRevision(), SortOrder.Descend);
        using PendingAnswer answer = new RangeReader(Store).Open(request).Response!;
        _member.Compact(request.Revision + 10);
        _leader.Compact(request.Revision + 10);
        AssertEqual(Expected(request), Finish(answer, mayInstall: false));
    }

    private void CheckTransaction()
    {
        TxnRequest transaction = new();
        List<RangeResponse> expected = [];
        foreach (RequestOp change in RandomChanges(40))
        {
            transaction.Success.Add(change);
            if (_random.Chance(0.8))
                continue;
            RangeRequest range = RandomRange(_random.Chance(0.7) ? 0 : PastRevision(), (SortOrder)_random.Next(3));
            transaction.Success.Add(new RequestOp { RequestRange = range });
            expected.Add(Expected(range));
        }

        _leader.Apply(new InternalRaftRequest { Txn = transaction }, hasWaiter: false);
        TxnResponse response = new KvExecutor(Store, _member.Lessor).Execute(transaction).Response!;
        List<RangeResponse> actual = [.. response.Responses.Select(static each => each.ResponseRange).OfType<RangeResponse>()];
        Assert.All(expected, (range, index) => AssertEqual(range, actual[index]));
    }

    private void CheckWatchers()
    {
        WatchHub hub = new(Store, new WatchHubOptions { ClusterId = 1, MemberId = 2, RaftTerm = static () => 3, CatchUpBytes = _random.Next(300, 5_000), QueuedMax = 2 });
        Store.Observer = hub;
        using WatchStream stream = hub.OpenStream(TimeSpan.Zero);
        var watchers = Enumerable.Range(1, 3).Select(id => (Id: id, Range: RandomWatchedRange(), After: PastRevision(), DropsPuts: _random.Chance(0.2))).ToList();
        foreach ((int id, (string key, string end), long after, bool dropsPuts) in watchers)
            stream.Handle(WatchFixture.Create(key, end, after + 1, id, previous: true, filters: dropsPuts ? [0] : []));
        List<WatchResponse> replies = [];
        do
        {
            Disturb();
            hub.RunCatchUp();
            replies.AddRange(WatchFixture.TakeAll(stream));
            hub.RetryVictims();
        }
        while (hub.HasUnsynced);

        foreach ((int id, (string key, string end), long after, bool dropsPuts) in watchers)
        {
            IEnumerable<Event> expected = EventsOf(key, end, after).Where(change => !dropsPuts || change.Type == Event.Types.EventType.Delete);
            Assert.Equal(expected, replies.Where(reply => reply.WatchId == id).SelectMany(static reply => reply.Events));
        }

        // No revision is divided between responses.
        Assert.Distinct(replies.SelectMany(static reply => reply.Events.Select(change => (reply.WatchId, change.Kv.ModRevision)).Distinct()));
    }

    private void CheckChanges()
    {
        (string key, string end) = RandomWatchedRange();
        using PinnedView view = Store.Pin(PastRevision());
        long until = view.CurrentRevision - _random.Next(20);
        ChangeScan scan = new(new ChangesRequest { Key = Bytes(key), RangeEnd = Bytes(end), ValuesUntilRevision = until }, isVisible: null);
        List<Event> found = [];
        for (scan.SkipTo(view.Revision); scan.Reached < until; Disturb())
        {
            scan.Step(Store, view, until);
            found.AddRange(scan.TakePage().SelectMany(static revision => revision.Events));
        }

        Assert.Equal(EventsOf(key, end, view.Revision).Where(change => change.Kv.ModRevision <= until), found);
    }
}
