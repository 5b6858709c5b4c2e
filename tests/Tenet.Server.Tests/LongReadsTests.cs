using Tenet.Server.Requests;

namespace Tenet.Server.Tests;

public sealed class LongReadsTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Short_reads_are_carried_out_at_once_on_their_callers_thread()
    {
        LongReads reads = new(1, TimeProvider.System);
        int here = Environment.CurrentManagedThreadId;

        ValueTask<int> thread = reads.RunAsync(LongReads.KeysMin - 1, static () => Environment.CurrentManagedThreadId, default);

        Assert.True(thread.IsCompletedSuccessfully);
        Assert.Equal(here, await thread);
    }

    [Fact]
    public async Task Long_reads_take_no_more_threads_than_they_may_and_none_of_the_pool()
    {
        const int ThreadsMax = 2;
        LongReads reads = new(ThreadsMax, TimeProvider.System);
        int running = 0;
        int most = 0;

        bool[] onPool = await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => reads.RunAsync(
            LongReads.KeysMin,
            () =>
            {
                int now = Interlocked.Increment(ref running);
                Interlocked.Exchange(ref most, Math.Max(most, now));
                Thread.Yield();
                Interlocked.Decrement(ref running);
                return Thread.CurrentThread.IsThreadPoolThread;
            },
            default).AsTask())).WaitAsync(Limit);

        Assert.InRange(most, 1, ThreadsMax);
        Assert.DoesNotContain(true, onPool);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_caller_that_just_sends_the_answer_continues_on_the_reading_thread(bool onlySends)
    {
        LongReads reads = new(1, TimeProvider.System);
        using ManualResetEventSlim awaited = new();
        int reader = 0;
        // The tests' own context would choose the thread.
        SynchronizationContext.SetSynchronizationContext(null);

        async Task<int> CallAsync()
        {
            ValueTask<int> reading = reads.RunAsync(
                LongReads.KeysMin,
                () =>
                {
                    awaited.Wait(Limit);
                    return reader = Environment.CurrentManagedThreadId;
                },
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
    public async Task The_smaller_queued_read_runs_first_and_a_cancelled_one_is_skipped()
    {
        LongReads reads = new(1, TimeProvider.System);
        using ManualResetEventSlim go = new();
        using CancellationTokenSource caller = new();
        List<string> done = [];
        Task first = reads.RunAsync(LongReads.KeysMin, () => go.Wait(Limit), default).AsTask();

        Task<int> large = Add("large", 100_000_000, default);
        Task<int> givenUp = Add("given up", LongReads.KeysMin, caller.Token);
        Task<int> small = Add("small", LongReads.KeysMin, default);
        await caller.CancelAsync();
        // Nobody has to wait for a turn in order to give up.
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => givenUp.WaitAsync(Limit));
        go.Set();
        await Task.WhenAll(first, large, small).WaitAsync(Limit);

        Assert.Equal(["small", "large"], done);

        Task<int> Add(string name, long keys, CancellationToken cancellation) => reads.RunAsync(
            keys,
            () =>
            {
                done.Add(name);
                return 0;
            },
            cancellation).AsTask();
    }

    [Fact]
    public async Task An_exception_in_a_read_reaches_its_caller_and_the_next_read_is_served()
    {
        LongReads reads = new(1, TimeProvider.System);

        await Assert.ThrowsAsync<IOException>(() => reads.RunAsync<int>(LongReads.KeysMin, static () => throw new IOException(), default).AsTask());

        Assert.Equal(1, await reads.RunAsync(LongReads.KeysMin, static () => 1, default).AsTask().WaitAsync(Limit));
    }
}
