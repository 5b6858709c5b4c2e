using System.Net;
using Tenet.Foundation.Guests;

namespace Tenet.Foundation.Net;

/// <summary>
/// Resolves host names, with one lookup per name at a time. Each lookup has its own thread: the system's resolver blocks for seconds if a
/// name server does not answer, and must not block threads of the pool.
/// </summary>
internal sealed class HostLookups(Func<string, IPAddress[]> resolve, TimeProvider clock)
{
    /// <summary>How long a result that came too late for its caller is kept for the next one.</summary>
    private static readonly TimeSpan KeptMax = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Lookup> _open = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Gets the addresses of a host from the running lookup or a new one.</summary>
    public async Task<IPAddress[]> GetAsync(string host, CancellationToken cancellation)
    {
        Lookup lookup = Join(host);
        try
        {
            return await lookup.Answer.WaitAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            if (lookup.Answer.IsCompleted)
                Forget(host, lookup);
        }
    }

    private Lookup Join(string host)
    {
        lock (_lock)
        {
            if (_open.TryGetValue(host, out Lookup? open) && !open.IsOld(clock))
                return open;
            Lookup lookup = new();
            _open[host] = lookup;
            lookup.Answer = Task.Factory.StartNew(() => Resolve(host, lookup), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            return lookup;
        }
    }

    private IPAddress[] Resolve(string host, Lookup lookup)
    {
        Thread.CurrentThread.Name = Sink.Names.Thread;
        try
        {
            IPAddress[] addresses = resolve(host);
            lookup.AnsweredAt = clock.GetTimestamp();
            return addresses;
        }
        catch
        {
            // The next caller starts a new lookup.
            Forget(host, lookup);
            throw;
        }
    }

    private void Forget(string host, Lookup lookup)
    {
        lock (_lock)
        {
            if (_open.GetValueOrDefault(host) == lookup)
                _open.Remove(host);
        }
    }

    private sealed class Lookup
    {
        public Task<IPAddress[]> Answer { get; set; } = null!;

        public long AnsweredAt { get; set; }

        public bool IsOld(TimeProvider clock) => Answer.IsCompleted && clock.GetElapsedTime(AnsweredAt) > KeptMax;
    }
}
