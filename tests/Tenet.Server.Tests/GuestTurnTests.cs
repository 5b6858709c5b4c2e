using System.Collections.Concurrent;
using Tenet.Foundation;
using Tenet.Foundation.Threads;
using Tenet.Server.Threads;

namespace Tenet.Server.Tests;

/// <summary>Turns that run on the thread that brings their work.</summary>
public sealed class GuestTurnTests : IDisposable
{
    private const string Owner = "owner";

    private readonly WakeSignal _signal = new();
    private readonly Jobs _jobs;
    private readonly LoopThread _thread;
    private readonly ConcurrentQueue<(string? Thread, Exception Failure)> _failures = new();

    public GuestTurnTests()
    {
        _jobs = new Jobs(_signal);
        _thread = new LoopThread(new LoopShell(Owner, _signal, [_jobs]), TimeProvider.System, (_, failure) => _failures.Enqueue((Thread.CurrentThread.Name, failure)));
        _thread.Start();
    }

    public void Dispose()
    {
        _thread.Stop();
        _thread.Dispose();
        _signal.Dispose();
    }

    [Fact]
    public Task A_thread_that_takes_the_kind_runs_the_turn_itself() => WhenTheOwnerSleepsAsync(() => ThreadOfJob(ErrandKinds.Log) != Owner);

    [Fact]
    public void A_thread_that_must_not_wait_for_the_disk_never_runs_it()
    {
        for (int i = 0; i < 200; i++)
            Assert.Equal(Owner, ThreadOfJob(ErrandKinds.Consensus));
    }

    [Fact]
    public void A_long_turn_is_left_to_its_own_thread()
    {
        _jobs.AreBrief = false;
        for (int i = 0; i < 200; i++)
            Assert.Equal(Owner, ThreadOfJob(ErrandKinds.Log));
    }

    [Fact]
    public async Task Errands_that_were_not_run_go_to_their_own_thread()
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using (Errands.Accept(ErrandKinds.Log))
            _jobs.Post(done.SetResult);
        await done.Task.WaitAsync(TimeSpan.FromSeconds(5));
    }

    /// <summary>Each guest waits for its job. The loop sleeps for ten seconds by itself, so a lost wake-up is a timeout.</summary>
    [Fact]
    public async Task Turns_of_many_guests_never_overlap_and_no_work_is_missed()
    {
        const int Guests = 4, Each = 5_000;
        int done = 0;
        await Task.WhenAll(Enumerable.Range(0, Guests).Select(guest => Task.Factory.StartNew(
            () =>
            {
                for (int i = 0; i < Each; i++)
                    ThreadOfJob(guest == 0 ? ErrandKinds.Consensus : ErrandKinds.Log, () => done++);
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default)));
        Assert.Equal(Guests * Each, done);
        Assert.Empty(_failures);
    }

    [Fact]
    public async Task A_failure_on_a_guest_is_reported_by_the_own_thread_and_no_turn_follows()
    {
        IOException broken = new("the disk is gone");
        await WhenTheOwnerSleepsAsync(() => Owner != ThreadOfJob(ErrandKinds.Log, () =>
        {
            if (Thread.CurrentThread.Name != Owner)
                throw broken;
        }));
        bool hasRun = false;
        Bring(ErrandKinds.Log, () => hasRun = true);
        await Eventually.TrueAsync("the failure is reported", () => !_failures.IsEmpty);
        Assert.Equal((Owner, broken), Assert.Single(_failures));
        Bring(ErrandKinds.Log, () => hasRun = true);
        Assert.False(hasRun);
    }

    [Fact]
    public async Task A_stop_waits_for_the_turn_of_a_guest()
    {
        bool hasEnded = false;
        Task<bool>? stop = null;
        await WhenTheOwnerSleepsAsync(() => Owner != ThreadOfJob(ErrandKinds.Log, () =>
        {
            if (Thread.CurrentThread.Name == Owner)
                return;
            stop = Task.Run(() =>
            {
                _thread.Stop();
                return Volatile.Read(ref hasEnded);
            });
            SpinWait.SpinUntil(() => stop.IsCompleted, 100);
            Volatile.Write(ref hasEnded, true);
        }));
        Assert.True(await stop!);
    }

    [Fact]
    public async Task A_time_that_a_guest_sets_wakes_the_own_thread()
    {
        TaskCompletionSource rang = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await WhenTheOwnerSleepsAsync(() => Owner != ThreadOfJob(ErrandKinds.Log, () =>
        {
            if (Thread.CurrentThread.Name != Owner)
                _jobs.RingIn(TimeSpan.FromMilliseconds(20), rang.SetResult);
        }));
        await rang.Task.WaitAsync(TimeSpan.FromSeconds(5));
    }

    /// <summary>A job runs on the loop's own thread if that happens to be awake, so it is tried again.</summary>
    private static Task WhenTheOwnerSleepsAsync(Func<bool> ranOnGuest) => Eventually.TrueAsync("a guest has run the turn", ranOnGuest);

    private void Bring(ErrandKinds taken, Action job)
    {
        using Errands.Scope errands = Errands.Accept(taken);
        _jobs.Post(job);
        Errands.Run();
    }

    private string? ThreadOfJob(ErrandKinds taken, Action? job = null)
    {
        TaskCompletionSource<string?> ran = new();
        Bring(taken, () =>
        {
            try
            {
                job?.Invoke();
            }
            finally
            {
                ran.SetResult(Thread.CurrentThread.Name);
            }
        });
        Assert.True(ran.Task.Wait(TimeSpan.FromSeconds(8)), "the job was missed");
        return ran.Task.Result;
    }

    private sealed class Jobs(WakeSignal signal) : ISharedTurn
    {
        private readonly Mailbox<Action> _mailbox = new(signal);
        private Action? _ring;
        private int _running;

        public bool AreBrief { get; set; } = true;

        public string Name => "jobs";

        public ErrandKinds Kind => ErrandKinds.Log;

        public long WakeAt { get; private set; } = long.MaxValue;

        public void Post(Action job) => _mailbox.TryPost(job);

        public void RingIn(TimeSpan time, Action ring) => (WakeAt, _ring) = (TimeProvider.System.GetTimestamp() + TimeProvider.System.TimestampsOf(time), ring);

        public bool IsBrief() => AreBrief;

        public bool RunTurn()
        {
            Assert.Equal(1, Interlocked.Increment(ref _running));
            if (TimeProvider.System.GetTimestamp() >= WakeAt)
            {
                WakeAt = long.MaxValue;
                _ring!();
            }

            List<Action> jobs = _mailbox.TakeAll();
            jobs.ForEach(static job => job());
            Interlocked.Decrement(ref _running);
            return jobs.Count > 0;
        }
    }
}
