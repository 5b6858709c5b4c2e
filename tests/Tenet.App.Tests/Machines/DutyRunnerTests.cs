using Tenet.App.Machines;
using Tenet.Server.Findings;

namespace Tenet.App.Tests.Machines;

public sealed class DutyRunnerTests
{
    [Fact]
    public async Task Any_exception_of_a_duty_is_logged_once_and_reported_until_it_ends()
    {
        VirtualClock clock = new();
        RecordingLog log = new();
        TaskFailures failures = new(log, clock);
        using CancellationTokenSource stopping = new();
        DutyRunner duties = new(clock, failures, new TaskCompletionSource().Task, stopping.Token);
        bool isMended = false;
        Task Step() => Volatile.Read(ref isMended) ? Task.CompletedTask : throw new InvalidOperationException("planted");
        Task running = Task.WhenAll(duties.RepeatAsync("repeat", Step), duties.OverlapAsync("overlap", Step), duties.FollowAsync("follow", static () => null, Step));

        await clock.AdvanceUntilAsync("all have failed", () => log.Lines.Count >= 3);
        clock.Advance(TimeSpan.FromMinutes(1));
        await clock.AdvanceUntilAsync("all are reported", () => failures.Look().Count() == 3);
        Assert.Equal(["follow", "overlap", "repeat"], failures.Look().Select(static symptom => symptom.Finding.Subject));
        Assert.Equal(3, log.Lines.Count(static line => line.Contains("planted", StringComparison.Ordinal)));

        Volatile.Write(ref isMended, true);
        await clock.AdvanceUntilAsync("none is reported", () => !failures.Look().Any());
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }
}
