using System.IO.Pipes;
using Microsoft.Win32.SafeHandles;
using Tenet.Foundation.Threads;
using Tenet.Server.Threads;

namespace Tenet.Server.Tests;

/// <summary>Real threads in turns that do not end. The test makes the checks, so no time has to pass.</summary>
public sealed class PulseTests : IDisposable
{
    private readonly List<LoopThread> _loops = [];
    private readonly ManualResetEvent _released = new(false);
    private readonly AnonymousPipeServerStream _disk = new(PipeDirection.Out);
    private readonly RecordingLog _log = new();
    private readonly Pulse _pulse;
    private bool _readerWaitsForDisk;

    public PulseTests() => _pulse = new Pulse(() => _loops, _log) { AnyThreadWaitsForDisk = () => _readerWaitsForDisk };

    public void Dispose()
    {
        _released.Set();
        _disk.Dispose();
        _loops.ForEach(static loop => loop.Stop());
    }

    [Fact]
    public async Task A_loop_that_waits_for_ever_is_named_until_it_runs_again()
    {
        LoopThread loop = await DeadlockedAsync();
        Assert.Null(ProblemAfter(Pulse.ChecksMax));
        Assert.Contains("'stuck' hangs", ProblemAfter(1), StringComparison.Ordinal);
        Assert.NotNull(ProblemAfter(100));
        Assert.Single(_log.Lines);
        _released.Set();
        loop.Stop();
        Assert.Null(ProblemAfter(1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_loop_that_computes_or_is_in_the_kernel_is_alive_and_may_hold_the_lock_of_another(bool computes)
    {
        using CancellationTokenSource done = new();
        await DeadlockedAsync();
        await EnteredAsync(computes ? () => Compute(done.Token) : WaitInKernel);
        string? problem = ProblemAfter(100);
        await done.CancelAsync();
        Assert.Null(problem);
    }

    [Fact]
    public async Task A_reader_that_waits_for_the_disk_may_hold_the_lock_too()
    {
        await DeadlockedAsync();
        _readerWaitsForDisk = true;
        Assert.Null(ProblemAfter(100));
        _readerWaitsForDisk = false;
        Assert.NotNull(ProblemAfter(Pulse.ChecksMax));
    }

    [Fact]
    public async Task A_turn_that_a_guest_runs_is_judged_by_the_guest()
    {
        Turn turn = new(WaitInKernel) { IsOnlyForGuests = true };
        LoopThread loop = Start(turn);
        await Eventually.TrueAsync("it is idle", () => loop is { Rounds: > 0, IsAsleep: true });
        new Thread(((IErrand)loop).Run) { IsBackground = true }.Start();
        await turn.Entered.Task;
        Assert.Null(ProblemAfter(100));
    }

    private static void Compute(CancellationToken done)
    {
        while (!done.IsCancellationRequested)
            Thread.Yield();
    }

    private void WaitInKernel()
    {
        using FileStream pipe = new(new SafeFileHandle(_disk.ClientSafePipeHandle.DangerousGetHandle(), ownsHandle: false), FileAccess.Read, bufferSize: 0);
        pipe.ReadByte();
    }

    private async Task<LoopThread> DeadlockedAsync()
    {
        LoopThread loop = await EnteredAsync(() => _released.WaitOne());
        await Eventually.TrueAsync("it waits", () => loop.IsAsleep);
        return loop;
    }

    private async Task<LoopThread> EnteredAsync(Action work)
    {
        Turn turn = new(work);
        LoopThread loop = Start(turn);
        await turn.Entered.Task;
        return loop;
    }

    private LoopThread Start(Turn turn)
    {
        LoopThread loop = new(new LoopShell(turn.Name, new WakeSignal(), [turn]), TimeProvider.System, static (_, _) => { });
        _loops.Add(loop);
        loop.Start();
        return loop;
    }

    private string? ProblemAfter(int checks)
    {
        for (int i = 0; i < checks; i++)
            _pulse.Check();
        return _pulse.Problem;
    }

    private sealed class Turn(Action work) : ISharedTurn
    {
        public TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsOnlyForGuests { get; init; }

        public string Name => "stuck";

        public long WakeAt => long.MaxValue;

        public ErrandKinds Kind => ErrandKinds.Log;

        public bool IsBrief() => true;

        public bool RunTurn()
        {
            if (IsOnlyForGuests && Thread.CurrentThread.Name == Name)
                return false;
            if (Entered.TrySetResult())
                work();
            return false;
        }
    }
}
