using System.Diagnostics;

namespace Tenet.Client.Calls;

/// <summary>The W3C trace context that a request carries.</summary>
internal readonly record struct TraceContext(string Parent, string? State)
{
    /// <summary>The context of the current activity; null if there is none.</summary>
    public static TraceContext? Current => Activity.Current is { IdFormat: ActivityIdFormat.W3C, Id: { } trace } activity
        ? new TraceContext(trace, activity.TraceStateString is { Length: > 0 } state ? state : null)
        : null;
}
