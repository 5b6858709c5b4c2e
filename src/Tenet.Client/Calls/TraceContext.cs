using System.Diagnostics;

namespace Tenet.Client.Calls;

/// <summary>What a request says of the trace to which it belongs.</summary>
internal readonly record struct TraceContext(string Parent, string? State)
{
    /// <summary>That of the current activity; null if there is none.</summary>
    public static TraceContext? Current => Activity.Current is { IdFormat: ActivityIdFormat.W3C, Id: { } trace } activity
        ? new TraceContext(trace, activity.TraceStateString is { Length: > 0 } state ? state : null)
        : null;
}
