using Tenet.Client;
using Tenet.Client.Calls;

namespace Tenet.Interop.Tests.Failover;

/// <summary>One Tenet.Client with all endpoints. Two callers put keys of their own, and two compete for one key with compare-and-swap.</summary>
internal static class ClientCounters
{
    public const string Caller = "Tenet.Client";

    private const string Shared = "client/swapped";

    private static readonly PutOptions WithPrevious = new() { Previous = true };

    public static async Task<Counter[]> StartAsync(StruckCluster cluster)
    {
        Kv kv = cluster.Connect().Kv;
        await kv.PutAsync(Shared, "0");
        KeyValue first = (await kv.GetAsync(Shared))!;
        return [Putting(kv, "client/put-1"), Putting(kv, "client/put-2"), Swapping(kv, first), Swapping(kv, first)];
    }

    /// <summary>The number in the shared key has grown by one with each write.</summary>
    public static void AssertCounted(ILookup<string, KeyValue> history) => Assert.All(history[Shared], static value => Assert.Equal(value.Version - 1, CountOf(value)));

    private static Counter Putting(Kv kv, string key) => NewCounter(key, async mark =>
    {
        PutResult put = await kv.PutAsync(key, mark, WithPrevious);
        return new Written(put.Revision, put.Previous?.ModRevision ?? 0);
    });

    private static Counter Swapping(Kv kv, KeyValue known) => NewCounter(Shared, async mark =>
    {
        KeyValue expected = known;
        string next = $"{CountOf(expected) + 1} {mark}";
        TxnResult result = await kv.Txn().If(Condition.Unchanged(expected))
            .Then(Operation.Put(Shared, next, WithPrevious), Operation.Get(Shared))
            .Else(Operation.Get(Shared))
            .CommitAsync();
        KeyValue read = known = result.Results[^1].Value!;
        if (!result.Succeeded)
        {
            Assert.True(read.ModRevision > expected.ModRevision, $"{mark} was refused, although the key was unchanged: {result}");
            return new Outrun(result.Revision, read.ModRevision);
        }

        KeyValue previous = result.Results[0].Put.Previous!;
        Assert.Equal((expected.ValueText, expected.ModRevision), (previous.ValueText, previous.ModRevision));
        Assert.Equal((next, result.Revision), (read.ValueText, read.ModRevision));
        return new Written(result.Revision, previous.ModRevision);
    });

    private static long CountOf(KeyValue value) => long.Parse(value.ValueText.Split(' ')[0], null);

    private static Counter NewCounter(string key, Func<string, Task<Answer>> write) => new(Caller, key, null, async mark =>
    {
        try
        {
            return await write(mark);
        }
        catch (CallException failure)
        {
            return new Failed($"{failure.GetType().Name}: {failure.Message}", MayBeApplied: failure is OutcomeUnknownException);
        }
    });
}
