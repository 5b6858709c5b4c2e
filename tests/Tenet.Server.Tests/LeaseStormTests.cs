using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

/// <summary>Many leases that expire at once, in virtual time (docs/spec/api.md, 2.4).</summary>
public sealed class LeaseStormTests : IDisposable
{
    private const int Storm = 20_000;
    private const long LockId = 1_000_000;

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(5);

    private readonly DraggingClock _clock = new();
    private readonly TestMember _member;

    public LeaseStormTests() => _member = TestMember.Started(replace: environment => environment with { Clock = _clock.Over(environment.Clock) });

    private int Unapplied => (int)(_member.Member.Engine.State.CommittedIndex - _member.Member.Engine.State.AppliedIndex);

    private int Leases => _member.Member.Engine.Data.Lessor.Count;

    public void Dispose() => _member.Dispose();

    [Fact]
    public void A_storm_is_revoked_as_fast_as_entries_are_applied()
    {
        GrantMany(1, Storm, ttl: 5, keys: 0);
        _member.RunFor(TimeSpan.FromSeconds(4.9));
        Assert.Equal(Storm, Leases);
        _member.RunFor(TimeSpan.FromSeconds(0.7));
        Assert.Equal(0, Leases);
    }

    [Theory]
    [InlineData(60, 1)]
    [InlineData(2, 0)]
    [InlineData(2, 1)]
    [Trait("Run", "Long")]
    public void A_lock_that_expires_just_after_a_storm_does_not_wait_for_it(long ttl, int keys)
    {
        GrantMany(1, Storm, ttl, keys);
        _member.Clock.Advance(TimeSpan.FromSeconds(ttl - 2) + Moment);
        TakeLock();
        AssertLockEndsFirst();
    }

    [Fact]
    public void A_lock_that_expires_amid_a_storm_of_short_leases_without_keys_does_not_wait_for_it()
    {
        GrantMany(1, Storm / 2, ttl: 2, keys: 0);
        _member.Clock.Advance(Moment);
        TakeLock();
        _member.Clock.Advance(Moment);
        GrantMany(Storm / 2 + 1, Storm / 2, ttl: 2, keys: 0);
        AssertLockEndsFirst();
    }

    [Theory]
    [InlineData(Storm, 0, 1_024)]
    [InlineData(500, 19, 52)]
    public void A_slow_apply_loop_gets_one_batch_at_a_time(int leases, int keys, int batchMax)
    {
        GrantMany(1, leases, ttl: 5, keys);
        _member.Clock.Advance(TimeSpan.FromSeconds(5));
        _member.RunUntil(() => Leases < leases * 3 / 4);
        _member.Stalled = "apply";
        _member.RunFor(TimeSpan.FromSeconds(2));
        Assert.InRange(Unapplied, 1, batchMax);
        _member.Stalled = null;
        _member.Put("other", "write");
        Assert.InRange(Leases, leases / 4, leases);
        _member.RunFor(TimeSpan.FromMilliseconds(100));
        Assert.Equal(0, Leases);
    }

    [Fact]
    public void Batches_shrink_when_revocations_take_long_to_apply()
    {
        GrantMany(1, Storm, ttl: 5, keys: 0);
        _member.Clock.Advance(TimeSpan.FromSeconds(5));
        _member.RunUntil(() => Leases < Storm * 3 / 4);
        _clock.Drag = TimeSpan.FromMicroseconds(100);
        _member.RunUntil(() => Leases < Storm / 2);
        _member.Stalled = "apply";
        _member.RunFor(TimeSpan.FromMilliseconds(100));
        Assert.InRange(Unapplied, 1, 100);
        _member.Stalled = null;
    }

    [Fact]
    public void An_id_that_is_granted_again_while_its_old_lease_waits_is_not_revoked()
    {
        const long Middle = Storm / 2;
        GrantMany(1, Storm, ttl: 5, keys: 0);
        _member.Clock.Advance(TimeSpan.FromSeconds(5));
        _member.RunUntil(() => Leases < Storm * 7 / 8);
        _member.Run(_member.Member.Lease.LeaseRevoke(new LeaseRevokeRequest { ID = Middle }, _member.Call));
        Grant(Middle, 60);
        _member.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal([Middle], _member.Member.Engine.Data.Lessor.Ids());
    }

    private void TakeLock()
    {
        Grant(LockId, 2);
        _member.Put("lock", "mine", LockId);
    }

    private void AssertLockEndsFirst()
    {
        _member.Clock.Advance(TimeSpan.FromSeconds(2));
        _member.RunUntil(() => !_member.Member.Engine.Data.Lessor.Exists(LockId));
        Assert.InRange(Leases, Storm * 9 / 10, Storm);
        Assert.Null(_member.Get("lock"));
    }

    private void Grant(long id, long ttl) => _member.Run(_member.Member.Lease.LeaseGrant(new LeaseGrantRequest { ID = id, TTL = ttl }, _member.Call));

    private void GrantMany(int first, int count, long ttl, int keys)
    {
        foreach (int[] ids in Enumerable.Range(first, count).Chunk(1_000 / (1 + keys)))
        {
            List<Task> calls = [];
            foreach (int id in ids)
            {
                calls.Add(_member.Member.Lease.LeaseGrant(new LeaseGrantRequest { ID = id, TTL = ttl }, _member.Call).AsTask());
                for (int key = 0; key < keys; key++)
                    calls.Add(_member.Member.Kv.Put(TestMember.PutRequest($"storm/{id}/{key}", "", id), _member.Call).AsTask());
            }

            _member.Run(Task.WhenAll(calls));
        }
    }

    /// <summary>A clock on which work takes time: each reading moves it on.</summary>
    private sealed class DraggingClock : TimeProvider
    {
        private TimeProvider _clock = System;
        private long _dragged;

        public TimeSpan Drag { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public DraggingClock Over(TimeProvider clock)
        {
            _clock = clock;
            return this;
        }

        public override long GetTimestamp() => _clock.GetTimestamp() + (_dragged += Drag.Ticks);

        public override DateTimeOffset GetUtcNow() => _clock.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => _clock.CreateTimer(callback, state, dueTime, period);
    }
}
