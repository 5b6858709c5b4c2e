using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Cluster;

/// <summary>The members start in fields, as in many test classes. A call that ends on another thread would make virtual time depend on the machine's load.</summary>
public sealed class TestClusterTests
{
    private readonly TestCluster _cluster = TestCluster.Started();
    private readonly TestMember _member = TestMember.Started();

    [Fact]
    public void A_call_to_a_cluster_ends_on_the_thread_of_the_test()
    {
        Task<int> thread = ThreadAfterAsync(_cluster[0].Running.Kv.Put(TestMember.PutRequest("a", "1"), _cluster.Call));
        Assert.Equal(Environment.CurrentManagedThreadId, _cluster.Run(thread));
    }

    [Fact]
    public void A_call_to_a_single_member_ends_on_the_thread_of_the_test()
    {
        Task<int> thread = ThreadAfterAsync(_member.Member.Kv.Put(TestMember.PutRequest("a", "1"), _member.Call));
        Assert.Equal(Environment.CurrentManagedThreadId, _member.Run(thread));
    }

    private static async Task<int> ThreadAfterAsync<T>(ValueTask<T> call)
    {
        await call;
        return Environment.CurrentManagedThreadId;
    }
}
