using System.Runtime.InteropServices;

namespace Tenet.App.Setup;

/// <summary>Turns Ctrl-C, SIGTERM and a lost terminal into a refusal, so that the command takes back what it has begun. A second signal ends the process.</summary>
internal sealed class Interruption : IDisposable
{
    private readonly CancellationTokenSource _source;
    private readonly PosixSignalRegistration[] _signals;

    public Interruption(CancellationToken cancellation)
    {
        _source = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _signals = [.. new[] { PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP }.Select(signal => PosixSignalRegistration.Create(signal, Interrupt))];
    }

    public CancellationToken Token => _source.Token;

#pragma warning disable CA2213 // The source is not disposed, because a signal handler may still cancel it.
    public void Dispose() => Array.ForEach(_signals, static signal => signal.Dispose());
#pragma warning restore CA2213

    private void Interrupt(PosixSignalContext context)
    {
        // A terminal that closes sends SIGHUP more than once.
        context.Cancel = !_source.IsCancellationRequested || context.Signal == PosixSignal.SIGHUP;
        _ = _source.CancelAsync();
    }
}
