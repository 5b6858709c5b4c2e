using Tenet.Protocol.Errors;

namespace Tenet.Server.Requests;

/// <summary>Limits a wait: it ends when the timeout expires, the caller cancels or the member stops.</summary>
internal sealed class Deadline : IDisposable
{
    private readonly CancellationTokenSource _time;
    private readonly CancellationTokenSource _any;
    private readonly CancellationToken _caller;
    private readonly CancellationToken _stopping;

    public Deadline(TimeProvider clock, TimeSpan time, CancellationToken caller, CancellationToken stopping)
    {
        _caller = caller;
        _stopping = stopping;
        _time = new CancellationTokenSource(time, clock);
        _any = CancellationTokenSource.CreateLinkedTokenSource(_time.Token, caller, stopping);
    }

    public CancellationToken Token => _any.Token;

    public bool IsOver => _any.IsCancellationRequested;

    /// <summary>The error for the caller once the wait has ended.</summary>
    public EtcdError Refusal =>
        _stopping.IsCancellationRequested ? EtcdErrors.Stopped : _caller.IsCancellationRequested ? EtcdErrors.RequestCanceled : EtcdErrors.Timeout;

    public void Dispose()
    {
        _any.Dispose();
        _time.Dispose();
    }
}
