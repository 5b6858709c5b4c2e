using System.Net;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Accounting;
using Tenet.Server.Requests;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

public sealed class LongReadsTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Long_reads_take_no_more_threads_than_they_may_and_none_of_the_pool()
    {
        const int ThreadsMax = 2;
        LongReads reads = new("reads", ThreadsMax);
        int running = 0;
        int most = 0;

        bool[] onPool = await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => reads.RunAsync(
            () =>
            {
                int now = Interlocked.Increment(ref running);
                Interlocked.Exchange(ref most, Math.Max(most, now));
                Thread.Yield();
                Interlocked.Decrement(ref running);
                return Thread.CurrentThread.IsThreadPoolThread;
            },
            null,
            default).AsTask())).WaitAsync(Limit);

        Assert.InRange(most, 1, ThreadsMax);
        Assert.DoesNotContain(true, onPool);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_caller_that_just_sends_the_answer_continues_on_the_reading_thread(bool onlySends)
    {
        LongReads reads = new("reads", 1);
        using ManualResetEventSlim awaited = new();
        int reader = 0;
        // The tests' own context would choose the thread.
        TestThread.Take();

        async Task<int> CallAsync()
        {
            ValueTask<int> reading = reads.RunAsync(
                () =>
                {
                    awaited.Wait(Limit);
                    return reader = Environment.CurrentManagedThreadId;
                },
                null,
                default,
                onlySends);
            await reading.ConfigureAwait(false);
            return Environment.CurrentManagedThreadId;
        }

        Task<int> calling = CallAsync();
        awaited.Set();
        Assert.Equal(onlySends, await calling.WaitAsync(Limit) == reader);
    }

    [Fact]
    public async Task Callers_take_turns_and_so_do_their_connections_and_a_cancelled_read_is_skipped()
    {
        LongReads reads = new("reads", 1);
        UsageLedger usage = new(1 << 30, Limit, NoLog.Instance);
        using ManualResetEventSlim begun = new();
        using ManualResetEventSlim go = new();
        using CancellationTokenSource caller = new();
        List<string> done = [];
        Task first = reads.RunAsync(
            () =>
            {
                begun.Set();
                return go.Wait(Limit);
            },
            null,
            default).AsTask();
        Assert.True(begun.Wait(Limit));
        (CallAccount greedy, CallAccount beside, CallAccount other) = (Connect("10.0.0.1"), Connect("10.0.0.1"), Connect("10.0.0.2"));

        Task[] added = [Add("greedy", greedy), Add("greedy", greedy), Add("greedy", greedy), Add("beside", beside), Add("other", other)];
        Task<int> givenUp = Add("given up", other, caller.Token);
        await caller.CancelAsync();
        // Nobody has to wait for a turn in order to give up.
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => givenUp.WaitAsync(Limit));
        go.Set();
        await Task.WhenAll([first, .. added]).WaitAsync(Limit);

        Assert.Equal(["greedy", "other", "beside", "greedy", "greedy"], done);

        CallAccount Connect(string address) => usage.Connect(new IPEndPoint(IPAddress.Parse(address), 1), null, isTls: false, static () => { }).Own;

        Task<int> Add(string name, CallAccount account, CancellationToken cancellation = default) => reads.RunAsync(
            () =>
            {
                done.Add(name);
                return 0;
            },
            account,
            cancellation).AsTask();
    }

    [Fact]
    public async Task An_exception_in_a_read_reaches_its_caller_and_the_next_read_is_served()
    {
        LongReads reads = new("reads", 1);

        await Assert.ThrowsAsync<IOException>(() => reads.RunAsync<int>(static () => throw new IOException(), null, default).AsTask());

        Assert.Equal(1, await reads.RunAsync(static () => 1, null, default).AsTask().WaitAsync(Limit));
    }
}
