using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Consensus;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

public sealed class MemoryPlanTests
{
    private static readonly MemoryPlan Plan = new(MemoryPlan.HeapOf(512 << 20));

    [Fact]
    public void A_limit_of_512_MiB_is_divided_as_the_page_of_limits_says()
    {
        Assert.Equal(128L << 20, Plan.BudgetBeside(0));
        Assert.Equal(40L << 20, Plan.BudgetBeside(256 << 20));
        Assert.Equal(235, Math.Round(Plan.StateBytesMax / (double)(1 << 20)));
        Assert.Equal(64L << 20, MemoryPlan.LogBytesBeside(Plan.BudgetBeside(0)));
        Assert.Equal(32L << 20, Plan.CatchUpBytes);
    }

    [Fact]
    public void A_crowded_log_takes_only_small_requests()
    {
        LogTail tail = new(entriesMax: 5000, Plan.CatchUpBytes) { MemoryBytes = 64 << 20 };
        byte[] mebibyte = new byte[1 << 20];
        for (ulong index = 1; index <= 65; index++)
            tail.Appended([new Entry(1, index, EntryType.Normal, mebibyte)]);
        Assert.True(tail.IsCrowded(applied: 0));
        Assert.False(tail.IsCrowded(applied: 1));

        using TestMember member = TestMember.Started();
        (MemberOptions options, EngineState state) = (member.Member.Engine.Local.Options, member.Member.Engine.State);
        Assert.Null(Admission.CheckLoad(options, state, Put(4096)));
        state.IsLogCrowded = true;
        Assert.Equal(EtcdErrors.TooManyRequests, Admission.CheckLoad(options, state, Put(4096)));
        Assert.Null(Admission.CheckLoad(options, state, Put(4000)));
    }

    [Fact]
    public void A_crowded_log_takes_the_small_requests_that_a_follower_forwards_together()
    {
        Entry small = new(0, 0, EntryType.Normal, new byte[3000]);
        Entry large = new(0, 0, EntryType.Normal, new byte[5000]);
        Assert.Equal([small, small], Admission.SmallEntriesOf(new Proposal(1, 2, [small, large, small]))!.Entries);
        Assert.Null(Admission.SmallEntriesOf(new Proposal(1, 2, [large])));
    }

    private static InternalRaftRequest Put(int valueBytes) => new() { Put = TestMember.PutRequest("a", new string('x', valueBytes)) };
}
