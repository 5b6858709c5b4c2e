using Microsoft.Extensions.Diagnostics.HealthChecks;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>Healthy while the cluster answers a linearizable read. "Permission denied" counts as an answer.</summary>
internal sealed class TenetClientHealthCheck(TenetClient client) : IHealthCheck
{
    // The key that etcdctl endpoint health reads.
    private const string Key = "health";

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            await client.Kv.GetAsync(Key, cancellation: cancellationToken).ConfigureAwait(false);
            return HealthCheckResult.Healthy();
        }
        catch (Calls.CallException refused) when (refused.Code == StatusCode.PermissionDenied)
        {
            return HealthCheckResult.Healthy();
        }
        catch (Calls.CallException failure)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, failure.Message, failure);
        }
    }
}
