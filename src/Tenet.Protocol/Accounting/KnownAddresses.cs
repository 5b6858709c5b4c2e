using System.Net;

namespace Tenet.Protocol.Accounting;

/// <summary>Tells a crowd that keeps dialing from health checks and first attempts. It keeps hashes, and forgets all when it is full. Not thread-safe.</summary>
internal sealed class KnownAddresses(TimeProvider clock)
{
    private const int RefusedMax = 32_768;
    private const int ProbesMax = 1024;

    /// <summary>Longer than the longest backoff of gRPC. After so long without a refusal, the crowd has gone.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromMinutes(5);

    private readonly HashSet<int> _refused = [];
    private readonly HashSet<int> _probes = [];
    private long _refusedAt;

    public ClientClass ClassOf(IPAddress address)
    {
        if (clock.GetElapsedTime(_refusedAt) > QuietTime)
            _refused.Clear();
        if (_probes.Contains(address.GetHashCode()))
            return ClientClass.Probe;
        return _refused.Contains(address.GetHashCode()) ? ClientClass.Redialing : ClientClass.Grpc;
    }

    public void OnRefused(IPAddress address)
    {
        _refusedAt = clock.GetTimestamp();
        Add(_refused, address, RefusedMax);
    }

    public void OnAdmitted(IPAddress address) => _refused.Remove(address.GetHashCode());

    public void OnHealthCheck(IPAddress address) => Add(_probes, address, ProbesMax);

    /// <summary>A client that checks health and then watches is no probe.</summary>
    public void OnLastingCall(IPAddress address) => _probes.Remove(address.GetHashCode());

    private static void Add(HashSet<int> hashes, IPAddress address, int max)
    {
        if (hashes.Count == max)
            hashes.Clear();
        hashes.Add(address.GetHashCode());
    }
}
