using System.Runtime.InteropServices;
using OpenTelemetry.Trace;
using Tenet.App.Logging;
using Tenet.App.Machines;
using Tenet.Foundation;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Hosting;
using Tenet.Server;
using Tenet.State.Apply;

namespace Tenet.App;

/// <summary>Runs a member until a signal, <c>stop</c>, a failure or its machine's verdict ends it.</summary>
internal static class MemberProcess
{
    /// <summary>Also used for a member that was removed from its cluster, so that a supervisor does not restart it.</summary>
    private const int Done = 0;
    private const int Failed = 1;

    /// <summary>The unit does not restart after this code. A clone that tried every few seconds would get in when its original restarts.</summary>
    private const int StaysDown = 78;

    /// <summary>The time in which a member that has failed may close its listeners, and flush its audit log and traces.</summary>
    private const uint CleanUpSecondsMax = 30;

    public static async Task<int> RunAsync(TenetOptions options, TracingSettings? tracing, ProcessLog log, Action<string> greet, CancellationToken stop)
    {
        using ITimer? resizing = HeapLimit.Enforce(options.Member.MemoryLimit, log);
        SinkHealth collector = new(Sink.Traces, tracing?.Address.Authority ?? "");
        using TracerProvider? spans = Tracing.Start(tracing, collector, log);
        using SystemdNotifier systemd = new(log);
        options = options with { Sinks = [collector, systemd.Health] };
        using StopSignals signals = new();
        using CancellationTokenRegistration stopped = stop.Register(signals.Stop);
        MachineKeeper? keeper = await MachineKeeper.StartAsync(options, TimeProvider.System, log);
        Task<Verdict> ended = keeper?.Ended ?? new TaskCompletionSource<Verdict>().Task;
        int code;
        await using (keeper)
            code = ended.IsCompleted ? Failed : await ServeAsync(options, signals, systemd, ended, log, greet);
        return ended.IsCompleted ? Report(await ended, options, log) : code;
    }

    private static int Report(Verdict verdict, TenetOptions options, ProcessLog log)
    {
        LogField data = new("data", options.Member.MemberDirectory);
        if (verdict.Standing != Standing.Removed)
        {
            log.Fatal(verdict.Reason, data);
            return verdict.Standing == Standing.Refused && Environment.GetEnvironmentVariable(SystemdNotifier.SocketVariable) is not null ? StaysDown : Failed;
        }

        log.Warn(verdict.Reason, data);
        return EndAsRemoved();
    }

    /// <summary>systemd takes an end before this message for a failure, whatever the exit code is.</summary>
    private static int EndAsRemoved()
    {
        using SystemdNotifier systemd = new(NoLog.Instance);
        systemd.Announce(static () => false);
        return Done;
    }

    private static int FailToStart(Exception problem, ProcessLog log)
    {
        log.Warn("failed to start etcd", new LogField("error", problem.Message));
        log.Fatal("discovery failed", new LogField("error", problem.Message));
        return Failed;
    }

    private static async Task<int> ServeAsync(TenetOptions options, StopSignals signals, SystemdNotifier systemd, Task ended, ProcessLog log, Action<string> greet)
    {
        using CancellationTokenSource starting = new();
        Task<TenetMember> start = TenetMember.StartAsync(options, log, starting.Token);
        if (await Task.WhenAny(start, signals.Received, ended) != start)
            await starting.CancelAsync();
        TenetMember member;
        try
        {
            member = await start;
        }
        catch (OperationCanceledException)
        {
            return ended.IsCompleted ? Failed : StopSignals.ExitCode(await signals.Received);
        }
        catch (MemberStartException removed) when (removed.WasRemoved)
        {
            log.Warn("server error", new LogField("error", removed.Message));
            log.Warn("data-dir used by this member must be removed", new LogField("data-dir", options.Member.DataDirectory));
            if (options.Plan is null)
                log.Warn("to make it a member again, run 'tenetctl member add', then start it with an empty data directory and the settings that this prints");
            return EndAsRemoved();
        }
        catch (Exception problem) when (problem is MemberStartException or CorruptionException or UnsupportedEntryException or InvariantException or IOException or UnauthorizedAccessException)
        {
            return FailToStart(problem, log);
        }

        await using (member)
        {
            systemd.Announce(() => member.IsAlive);
            greet(Greeting.Of(options, member.Urls));
            Task first = await Task.WhenAny(signals.Received, member.Failure, ended);
            if (first == ended)
            {
                FatalExit.SetDeadline(CleanUpSecondsMax);
                return Failed;
            }

            if (first == member.Failure)
            {
                string failure = await member.Failure;
                if (member.WasRemoved)
                    return Done;
                FatalExit.SetDeadline(CleanUpSecondsMax);
                log.Fatal("member stopped", new LogField("error", failure));
                return Failed;
            }

            PosixSignal signal = await signals.Received;
            StopSignals.Log(signal, log);
            await member.StopAsync();
            return StopSignals.ExitCode(signal);
        }
    }
}
