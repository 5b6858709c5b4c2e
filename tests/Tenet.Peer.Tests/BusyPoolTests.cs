using System.Diagnostics;
using Tenet.Peer.Tests.Support;
using Tenet.Raft;

namespace Tenet.Peer.Tests;

/// <summary>Whatever the members' clients make of the thread pool, members hear from each other.</summary>
[Collection(nameof(Alone))]
public sealed class BusyPoolTests
{
    /// <summary>The pool adds a thread or two each second: it does not get through so many in the time of the test.</summary>
    private const int Blockers = 1_000;
    private const int Messages = 500;
    private static readonly TimeSpan Limit = Eventually.Limit;

    [Fact]
    public async Task Messages_travel_while_all_threads_of_the_pool_are_taken()
    {
        await using PeerNode one = await PeerNode.StartAsync(1);
        await using PeerNode two = await PeerNode.StartAsync(2);
        PeerNode.Join(one, two);
        await Eventually.TrueAsync("they are connected", () => one.Transport.Find(2)!.HasStreams && two.Transport.Find(1)!.HasStreams);

        // Connecting needs the pool. The senders have their streams before the receivers have started their threads.
        Send(0);
        await Eventually.TrueAsync("the first messages have arrived", () => HaveArrived(1));

        using ManualResetEventSlim free = new();
        using CountdownEvent ended = new(Blockers);
        for (int i = 0; i < Blockers; i++)
        {
            ThreadPool.QueueUserWorkItem(_ =>
            {
                free.Wait();
                ended.Signal();
            });
        }

        bool arrived;
        try
        {
            // From here on nothing may be awaited: it would go on in the pool.
            long startedAt = Stopwatch.GetTimestamp();
            for (ulong i = 1; i <= Messages; i++)
                Send(i);

            do
            {
                Thread.Sleep(1);
                arrived = HaveArrived(1 + Messages);
            }
            while (!arrived && Stopwatch.GetElapsedTime(startedAt) < Limit);
        }
        finally
        {
            free.Set();
            ended.Wait();
        }

        Assert.True(arrived, "messages waited for the thread pool");

        void Send(ulong after)
        {
            one.Transport.Send([new AppendEntries(2, 1, 7, 7, after, [new Entry(7, after + 1, EntryType.Normal, new byte[100])], 0)]);
            two.Transport.Send([new AppendResponse(1, 2, 7, after + 1)]);
        }

        bool HaveArrived(int count) => two.Member.Received.OfType<AppendEntries>().Count() == count && one.Member.Received.OfType<AppendResponse>().Count() == count;
    }

    /// <summary>Takes the process's threads away from all other tests.</summary>
    [CollectionDefinition(nameof(Alone), DisableParallelization = true)]
    public sealed class Alone;
}
