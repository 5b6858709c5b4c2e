using System.Net;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Errors;

namespace Tenet.Rpc.Tests.Limits;

/// <summary>Thousands of agents at the accounts of a member with 512 MiB, in virtual time.</summary>
public sealed class AdmissionRuleTests : ICallOwner
{
    private const string Watch = "/etcdserverpb.Watch/Watch";
    private const int Share = 128 << 20, Fit = 5120;

    private readonly VirtualClock _clock = new();
    private readonly RecordingLog _log = new();
    private readonly Queue<Action> _background = new();
    private readonly List<CallAccount> _cut = [];
    private readonly List<int> _closed = [];
    private readonly UsageLedger _ledger;

    public AdmissionRuleTests()
    {
        _ledger = new(Share, TimeSpan.FromSeconds(1), _log, scheduler: new Scheduler(_clock, _background.Enqueue));
        _clock.Advance(TimeSpan.FromHours(1));
    }

    void ICallOwner.Cut(CallAccount call, EtcdError reason)
    {
        _cut.Add(call);
        call.End();
    }

    [Fact]
    public void As_many_get_in_as_the_page_of_limits_says_and_as_many_again_after_they_have_left()
    {
        for (int round = 1; round <= 2; round++)
        {
            List<CallAccount> watches = Crowd(2 * Fit);

            Assert.Equal(Fit, watches.Count);
            Assert.Equal(32 << 20, _ledger.Budget.Capacity);
            Assert.Equal(round * Fit, _ledger.Admission.Refused);
            Assert.Equal(round, _log.Lines.Count(static line => line.Contains("raise --memory-limit", StringComparison.Ordinal)));
            AssertNobodyWasEnded();

            watches.ForEach(static watch => watch.Connection.Closed());
            watches.ForEach(static watch => watch.End());
            Assert.Equal((0, 0, Share), (_ledger.Held, _ledger.Admission.Bytes, _ledger.Capacity));
            _clock.Advance(TimeSpan.FromSeconds(10));
        }
    }

    [Theory]
    [InlineData(30_000)]
    [InlineData(100_000)]
    public void Fewer_get_in_if_each_needs_more_than_its_slot(int callBytes)
    {
        Assert.InRange(Crowd(Fit, callBytes).Count, 200, Fit * 2 / 3);
        Assert.False(_ledger.Budget.IsShort);
        AssertNobodyWasEnded();
    }

    [Fact]
    public void A_call_whose_connection_has_closed_is_not_reported_as_a_lack_of_memory()
    {
        ConnectionSlot slot = Dial(1)!;
        slot.Dispose();
        Assert.False(slot.Allows(Watch));
        Assert.Equal(0, _ledger.Admission.Refused);
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public void A_full_member_sheds_a_large_call_and_no_watch_of_the_same_certificate()
    {
        CallAccount large = Crowd(Fit)[0].Connection.Open(this, token: null, now: 0);

        large.Charge(50 << 20);
        RunBackground();

        Assert.Equal([large], _cut);
        Assert.Empty(_closed);
    }

    [Fact]
    public void One_connection_that_fills_the_budget_keeps_nobody_out()
    {
        Crowd(1, callBytes: Share);

        Assert.Equal(100, Crowd(100).Count);
    }

    [Fact]
    public void A_crowd_that_keeps_dialing_leaves_the_reserves_to_a_known_probe_and_to_a_new_address()
    {
        const int Probe = 50_000, Operator = 50_001;
        using (ConnectionSlot earlier = Dial(Probe)!)
            earlier.Allows("/grpc.health.v1.Health/Check");
        Crowd(Fit + 1000);
        Assert.NotNull(Dial(Probe));

        _clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(ConnectionReserve.Size, Enumerable.Range(Fit, 1000).Count(agent => Dial(agent) is not null));
        Assert.NotNull(Dial(Operator));
    }

    [Fact]
    public void In_a_reserve_an_idle_connection_gives_way_and_one_with_a_call_stays()
    {
        Crowd(Fit);
        ConnectionAccount[] reserve = [.. Enumerable.Range(Fit, ConnectionReserve.Size).Select(number => Connect(Dial(number)!))];
        reserve[0].Open(this, token: null, now: 0).Charge(2000);
        _clock.Advance(ConnectionReserve.IdleStay / 2);
        Assert.Null(Dial(50_000));

        _clock.Advance(ConnectionReserve.IdleStay / 2);

        Assert.NotNull(Dial(50_001));
        Assert.Equal([Fit + 1], _closed);
    }

    [Fact]
    public void A_leaked_connection_gives_its_slot_to_a_watch_and_one_that_is_used_does_not()
    {
        Crowd(Fit - 2);
        ConnectionAccount used = Connect(Dial(50_000)!);
        Connect(Dial(50_001)!);
        Assert.Empty(Crowd(1));

        _clock.Advance(TimeSpan.FromMinutes(1));
        used.Slot!.Allows("/etcdserverpb.KV/Range");

        Assert.Single(Crowd(3));
        Assert.Equal([50_001], _closed);
    }

    [Fact]
    public void Only_a_key_index_that_grows_far_into_their_memory_closes_the_newest_connections()
    {
        Crowd(Fit);
        _ledger.Budget.Share = Share / 10 * 9;
        AssertNobodyWasEnded();

        _ledger.Budget.Share = Share / 2;
        RunBackground();

        const int Kept = Fit / 2 * 9 / 8;
        Assert.Equal(Enumerable.Range(Kept, Fit - Kept).Reverse(), _closed);
    }

    [Fact]
    public void A_client_that_hangs_up_before_its_call_begins_is_no_lack_of_memory()
    {
        ConnectionSlot slot = Dial(1)!;
        slot.Dispose();
        slot.Allows(Watch);

        Assert.Equal((0, 0), (_ledger.Admission.Refused, _ledger.Admission.Bytes));
        Assert.Empty(_log.Lines);
    }

    private ConnectionSlot? Dial(int number) =>
        _ledger.Admission.TryAdmit(ClientClass.Grpc, new IPAddress([10, 0, (byte)(number >> 8), (byte)number]), ConnectionAdmission.TlsSlotBytes, () => _closed.Add(number));

    private ConnectionAccount Connect(ConnectionSlot slot) => _ledger.Connect(new IPEndPoint(slot.Address, 1), "agent", isTls: true, slot.Close, slot);

    /// <summary>All dial before the first one calls. Returns the watches of those who got in.</summary>
    private List<CallAccount> Crowd(int count, int callBytes = 14_000)
    {
        List<CallAccount> watches = [];
        foreach (ConnectionSlot slot in Enumerable.Range(0, count).Select(Dial).OfType<ConnectionSlot>().ToList())
        {
            ConnectionAccount connection = Connect(slot);
            if (!slot.Allows(Watch))
            {
                connection.Closed();
                continue;
            }

            watches.Add(connection.Open(this, token: null, now: 0));
            watches[^1].Charge(callBytes);
        }

        return watches;
    }

    private void RunBackground()
    {
        while (_background.TryDequeue(out Action? work))
            work();
    }

    private void AssertNobodyWasEnded()
    {
        RunBackground();
        Assert.Empty(_cut);
        Assert.Empty(_closed);
    }
}
