using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Tenet.Hosting.Services;

/// <summary>Runs a member's <c>/livez</c> or <c>/readyz</c> as a health check of the host.</summary>
internal sealed class TenetHealthCheck(TenetServer server, bool ready) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        ServerRun run = server.Run;
        if (run.Problem is { } absent)
            return ready || run.IsOver ? new HealthCheckResult(context.Registration.FailureStatus, absent) : HealthCheckResult.Healthy(absent);
        TenetMember member = await run.Started;
        string? problem = ready
            ? await member.CheckReadyAsync(cancellationToken).ConfigureAwait(false)
            : await member.CheckLiveAsync(cancellationToken).ConfigureAwait(false);
        return problem is null ? HealthCheckResult.Healthy() : new HealthCheckResult(context.Registration.FailureStatus, problem);
    }
}
