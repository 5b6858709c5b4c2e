using System.Runtime.InteropServices;
using Tenet.Foundation.Processes;

namespace Tenet.Ctl.Processes;

/// <summary>While this exists, SIGINT and SIGTERM cancel a token instead of ending the process, so that locks can be released.</summary>
internal sealed class Interruption : IDisposable
{
    private const int Interrupt = 2;

    private readonly CancellationTokenSource _source;
    private readonly PosixSignalRegistration[] _registrations;

    public Interruption(CancellationToken cancellation)
        : this(hasPrinted: false, cancellation)
    {
    }

    /// <param name="hasPrinted">
    /// True if the command has printed something. The runtime has then recorded an ignored SIGINT and would not catch it, so it stays ignored.
    /// </param>
    /// <param name="cancellation">Cancels the token too.</param>
    public Interruption(bool hasPrinted, CancellationToken cancellation)
    {
        _source = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        if (!hasPrinted)
            Prepare();
        ProcessSignals.Register();
        _registrations = [PosixSignalRegistration.Create(PosixSignal.SIGINT, Taken), PosixSignalRegistration.Create(PosixSignal.SIGTERM, Taken)];
    }

    public CancellationToken Token => _source.Token;

    /// <summary>
    /// Shell scripts start background processes with SIGINT ignored; it must still release locks. A command that may print before it makes an
    /// interruption calls this first, because the runtime records at its first use of the console or of a signal which ones are ignored.
    /// </summary>
    public static void Prepare()
    {
        PosixProcess.StopIgnoring(Interrupt);
        ProcessSignals.Register();
    }

    public void Dispose()
    {
        foreach (PosixSignalRegistration registration in _registrations)
            registration.Dispose();
        _source.Dispose();
    }

    private void Taken(PosixSignalContext context)
    {
        context.Cancel = true;
        _source.Cancel();
    }
}
