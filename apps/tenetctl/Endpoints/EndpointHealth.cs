namespace Tenet.Ctl.Endpoints;

/// <summary>The health of an endpoint.</summary>
/// <param name="Endpoint">The endpoint.</param>
/// <param name="Took">The duration of a linearizable request.</param>
/// <param name="Error">The problem; empty if the endpoint is healthy.</param>
internal sealed record EndpointHealth(string Endpoint, TimeSpan Took, string Error)
{
    public bool IsHealthy => Error.Length == 0;

    /// <summary>What is known of a standby's lag; null for any other member.</summary>
    public string? Standby { get; init; }
}
