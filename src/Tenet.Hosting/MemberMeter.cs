using System.Diagnostics.Metrics;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Metrics;
using Tenet.Server;

namespace Tenet.Hosting;

/// <summary>A member's metrics as the .NET meter named Tenet. In a host, its listeners are called on a thread of their own.</summary>
internal sealed class MemberMeter : IDisposable
{
    private readonly HostCalls? _guard = ProcessOwner.IsTenet ? null : HostCalls.Meters;
    private readonly Meter _meter;

    public MemberMeter(string name, MetricRegistry metrics)
    {
        _meter = new Meter("Tenet", MemberOptions.ServerVersion, [new("member", name)]);
        metrics.PublishTo(_meter, _guard);
    }

    /// <summary>This call must not be lost, because the meter keeps the member alive.</summary>
    public void Dispose()
    {
        if (_guard is null)
            _meter.Dispose();
        else
            _guard.Post(_meter.Dispose, bytes: 0);
    }
}
