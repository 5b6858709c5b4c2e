using System.Diagnostics;
using System.Diagnostics.Metrics;
using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client.Observability;

/// <summary>The client's meter and activity source, both named <c>Tenet.Client</c>. They cost nothing without a listener.</summary>
internal static class ClientTelemetry
{
    public const string Name = "Tenet.Client";

    private static readonly ActivitySource Activities = new(Name);
    private static readonly Meter Meter = new(Name);
    private static readonly Histogram<double> Calls = Meter.CreateHistogram(
        "tenet.client.call.duration", "s", "Time of a call, repetitions included.", tags: null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10] });
    private static readonly Counter<long> Failures = Meter.CreateCounter<long>("tenet.client.attempt.failures", "{attempt}", "Attempts at calls that failed.");
    private static readonly Counter<long> WatchResumptions = Meter.CreateCounter<long>("tenet.client.watch.resumptions", "{resumption}", "Watches that went on over another stream.");
    private static readonly Counter<long> LeaseLosses = Meter.CreateCounter<long>("tenet.client.lease.losses", "{lease}", "Leases that were kept alive and lost.");
    private static readonly Counter<long> HistoryChanges = Meter.CreateCounter<long>("tenet.client.history.changes", "{change}", "Times that the cluster was found restored or replaced.");

    /// <summary>True if there is a listener for calls.</summary>
    public static bool CallsAreObserved => Calls.Enabled || Activities.HasListeners();

    /// <summary>Starts the span of a call. Its context is sent with the request.</summary>
    public static Activity? StartCall(string path)
    {
        Activity? activity = Activities.StartActivity(path[1..], ActivityKind.Client);
        if (activity is not null)
        {
            int method = path.LastIndexOf('/');
            activity.SetTag("rpc.system", "grpc").SetTag("rpc.service", path[1..method]).SetTag("rpc.method", path[(method + 1)..]);
        }

        return activity;
    }

    /// <summary>Records the end of a call.</summary>
    public static void EndCall(Activity? activity, string path, TimeSpan duration, Exception? failure)
    {
        int status = (int)(failure switch { null => StatusCode.Ok, CallException call => call.Code, _ => StatusCode.Cancelled });
        Calls.Record(duration.TotalSeconds, new("rpc.method", path), new("rpc.grpc.status_code", status));
        activity?.SetTag("rpc.grpc.status_code", status);
        if (failure is not null)
            activity?.SetStatus(ActivityStatusCode.Error, failure.Message);
    }

    public static void AttemptFailed(FailedAttempt attempt) =>
        Failures.Add(1, new KeyValuePair<string, object?>("rpc.method", attempt.Method), new KeyValuePair<string, object?>("rpc.grpc.status_code", (int)attempt.Error.Code));

    public static void WatchResumed() => WatchResumptions.Add(1);

    public static void HistoryChanged() => HistoryChanges.Add(1);

    public static void LeaseLost() => LeaseLosses.Add(1);
}
