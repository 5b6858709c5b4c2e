using System.Runtime.InteropServices;
using Tenet.App.Logging;
using Tenet.CommandLine;

namespace Tenet.App.Proxies;

/// <summary>Common parts of both commands.</summary>
internal static class ProxyProcess
{
    /// <summary>Writes the reason why the start failed to standard error, with etcd's text.</summary>
    public static SilentExitException Refusal(Invocation invocation, string problem)
    {
        invocation.Console.Error.Line(problem);
        return new SilentExitException(ExitCode.Error);
    }

    /// <summary>Tells systemd that the proxy serves, waits for a signal or a cancellation, and returns the exit code.</summary>
    public static async Task<int> UntilStoppedAsync(Invocation invocation, ProcessLog log)
    {
        using StopSignals signals = new();
        using SystemdNotifier systemd = new(log);
        systemd.Announce(new PoolCheck().Passes);
        try
        {
            PosixSignal signal = await signals.Received.WaitAsync(invocation.Cancellation);
            StopSignals.Log(signal, log);
            return StopSignals.ExitCode(signal);
        }
        catch (OperationCanceledException)
        {
            return ExitCode.Success;
        }
    }

    /// <summary>A proxy does all its work on the thread pool. So it is alive if the pool has run the item of the last check.</summary>
    private sealed class PoolCheck
    {
        private Task _last = Task.CompletedTask;

        public bool Passes()
        {
            if (!_last.IsCompleted)
                return false;
            _last = Task.Run(static () => { });
            return true;
        }
    }
}
