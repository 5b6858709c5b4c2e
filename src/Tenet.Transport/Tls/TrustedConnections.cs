using System.Collections.Concurrent;
using System.Net.Security;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Certificates.Verification;

namespace Tenet.Transport.Tls;

/// <summary>The open connections whose other side has shown a certificate.</summary>
internal sealed class TrustedConnections(Trust trust, TimeProvider clock)
{
    /// <summary>
    /// The time that calls in flight get when their CA is dropped. In a change of CA, the other side has a new certificate by then, and only has to
    /// connect again. The same holds for a revocation in the cluster's record, which follows each change of a machine's key, and whose own caller needs its
    /// answer. A certificate on a revocation list gets no such time.
    /// </summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(600);

    private readonly ConcurrentDictionary<TrustedConnection, bool> _open = new();
    private TrustState? _judgedBy;
    private volatile bool _hasLatecomers;

    public bool IsEmpty => _open.IsEmpty;

    public void Add(TrustedConnection connection)
    {
        _open[connection] = true;
        // Its handshake may have ended after the others were judged by newer files.
        if (connection.AdmittedBy != Volatile.Read(ref _judgedBy))
            _hasLatecomers = true;
    }

    public void Remove(TrustedConnection connection) => _open.TryRemove(connection, out _);

    /// <summary>Ends the connections whose certificate is revoked, or has no trusted CA. Expiry ends none, as in etcd. One thread at a time.</summary>
    /// <param name="state">The files.</param>
    /// <param name="readAt">When their reading began. The grace counts from then, however long the judging takes.</param>
    public void Judge(TrustState state, long readAt)
    {
        if (Interlocked.Exchange(ref _judgedBy, state) == state && !_hasLatecomers)
            return;
        _hasLatecomers = false;

        // Thousands of connections may share one certificate, and signatures are slow to check.
        Dictionary<string, string?> problems = [];
        List<TrustedConnection> leaving = [];
        foreach (TrustedConnection connection in _open.Keys.Where(connection => connection.AdmittedBy != state))
        {
            if (state.ListedRevocation(connection.Verdict) is { } revocation)
                End(connection, revocation);
            else if (ReasonToDrain(state, connection, problems) is not null)
                leaving.Add(connection);
            else
                connection.AdmittedBy = state;
        }

        if (leaving.Count > 0)
            _ = DrainAsync(leaving, state, problems, Grace - clock.GetElapsedTime(readAt));
    }

    private static string? ReasonToDrain(TrustState state, TrustedConnection connection, Dictionary<string, string?> known)
    {
        if (state.RecordedRevocation(connection.Verdict) is { } revocation)
            return revocation;
        if (state.Verifier.TrustsAllOf(connection.AdmittedBy.Verifier))
            return null;
        string chain = connection.Verdict.Usage + string.Concat(connection.Verdict.Shown.Select(static one => " " + Convert.ToBase64String(one.Raw.Span)));
        if (!known.TryGetValue(chain, out string? problem))
            known[chain] = problem = state.Verifier.Again(connection.Verdict).Problem;
        return problem;
    }

    /// <summary>A connection stays if its CA is back in time, because a CA file that is being written can look complete.</summary>
    private async Task DrainAsync(List<TrustedConnection> leaving, TrustState state, Dictionary<string, string?> problems, TimeSpan left)
    {
        Task grace = Task.Delay(left > TimeSpan.Zero ? left : TimeSpan.Zero, clock);
        try
        {
            leaving.ForEach(static connection => connection.Drain?.Invoke());
        }
        finally
        {
            await grace;
            TrustState latest = trust.Current;
            Dictionary<string, string?> known = latest == state ? problems : [];
            foreach (TrustedConnection connection in leaving)
            {
                if (ReasonToDrain(latest, connection, known) is { } problem)
                    End(connection, problem);
            }
        }
    }

    private void End(TrustedConnection connection, string reason)
    {
        if (_open.TryRemove(connection, out _))
            connection.Abort(reason);
    }
}

/// <summary>A connection whose other side was verified.</summary>
/// <param name="verdict">The result of its handshake.</param>
/// <param name="admittedBy">The files of its handshake.</param>
/// <param name="abort">Closes it for this reason. It may have closed already.</param>
internal sealed class TrustedConnection(Verdict verdict, TrustState admittedBy, Action<string> abort)
{
    public Verdict Verdict => verdict;

    /// <summary>The last files that admitted it.</summary>
    public TrustState AdmittedBy { get; set; } = admittedBy;

    public Action<string> Abort => abort;

    /// <summary>Asks the other side to send its next requests on a new connection.</summary>
    public Action? Drain { get; init; }
}

/// <summary>The runtime's TLS stream. It tells when it is closed.</summary>
internal sealed class TrustedStream(Stream connection) : SslStream(connection, leaveInnerStreamOpen: false), ITlsStream
{
    public Stream Stream => this;

    public Action? Closed { get; set; }

    public bool IsClosed { get; private set; }

    public override ValueTask DisposeAsync()
    {
        NoteClosed();
        return base.DisposeAsync();
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            NoteClosed();
        base.Dispose(disposing);
    }

    private void NoteClosed()
    {
        IsClosed = true;
        Closed?.Invoke();
    }
}
