using Microsoft.Extensions.Diagnostics.HealthChecks;
using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>Healthy while the cluster answers a linearizable read. "Permission denied" counts as an answer.</summary>
internal sealed class TenetClientHealthCheck(TenetClient client) : IHealthCheck
{
    // The key that etcdctl endpoint health reads.
    private const string Key = "health";

    /// <summary>A probe of Kubernetes fails after a second, whatever the check would have said.</summary>
    private static readonly CallOptions s_short = new() { Timeout = TimeSpan.FromMilliseconds(500), RequiresLeader = true };

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        bool isNeeded = client.HealthFailureStatus == HealthStatus.Unhealthy;
        Kv keys = isNeeded ? client.Kv : new(client.Invoker, s_short);
        try
        {
            await keys.GetAsync(Key, cancellation: cancellationToken).ConfigureAwait(false);
            return HealthCheckResult.Healthy();
        }
        catch (CallException refused) when (refused.Code == StatusCode.PermissionDenied)
        {
            return HealthCheckResult.Healthy();
        }
        catch (CallException failure)
        {
            return new HealthCheckResult(isNeeded ? context.Registration.FailureStatus : client.HealthFailureStatus, failure.Message, failure);
        }
    }
}
