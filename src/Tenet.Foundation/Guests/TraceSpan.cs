using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;

namespace Tenet.Foundation.Guests;

/// <summary>
/// A tracing span. To start or stop an <see cref="Activity"/> runs the host's samplers and exporters, so that happens a little later, in
/// <see cref="HostCalls.Traces"/>, with the times of the real events. The queue's order starts a parent before its children.
/// </summary>
internal sealed class TraceSpan : IDisposable
{
    private static readonly AsyncLocal<TraceSpan?> s_current = new();

    // Only the queue's thread uses these.
    private Activity? _activity;
    private ActivityContext? _recorded;

    /// <summary>The span of the running call. For a program that calls a service directly, that is its own activity.</summary>
    public static TraceSpan? Current
    {
        get => s_current.Value ?? (Activity.Current is { IsAllDataRequested: true } own ? new TraceSpan { _recorded = own.Context } : null);
        set => s_current.Value = value;
    }

    /// <summary>Starts the span of a call.</summary>
    public static TraceSpan OfCall(SpanSource source, string name, ActivityContext caller, Action<Activity> describe)
    {
        (TraceSpan span, DateTime now) = (new(), DateTime.UtcNow);
        HostCalls.Traces.Post(() => span.Adopt(source.Start(name, ActivityKind.Server, caller, now), describe));
        return span;
    }

    /// <summary>Starts a child, if this span is recorded.</summary>
    public TraceSpan Child(SpanSource source, string name, DateTime startedAt)
    {
        TraceSpan child = new();
        IfRecorded(parent => child.Adopt(source.Start(name, ActivityKind.Internal, parent, startedAt), describe: null));
        return child;
    }

    /// <summary>Runs code that may start activities below this span.</summary>
    public void IfRecorded(Action<ActivityContext> write) => HostCalls.Traces.Post(() =>
    {
        if (_recorded is { } context)
            write(context);
    });

    /// <summary>Ends the span now.</summary>
    public void End(Action<Activity>? describe)
    {
        DateTime now = DateTime.UtcNow;
        HostCalls.Traces.Post(() =>
        {
            if (_activity is { IsAllDataRequested: true })
                describe?.Invoke(_activity);
            _activity?.SetEndTime(now).Dispose();
        });
    }

    public void Dispose() => End(describe: null);

    private void Adopt(Activity? activity, Action<Activity>? describe)
    {
        _activity = activity;
        if (activity is not { IsAllDataRequested: true })
            return;
        _recorded = activity.Context;
        describe?.Invoke(activity);
    }
}

/// <summary>An <see cref="ActivitySource"/> of a member. Even its constructor calls the host's listeners.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A source lives as long as the process.")]
internal sealed class SpanSource
{
    private volatile ActivitySource? _source;
    private volatile bool _isPending = true;

    public SpanSource(string name, string version = "")
    {
        if (ProcessOwner.IsTenet)
            Create(name, version);
        else
            HostCalls.Traces.Post(() => Create(name, version), bytes: 0);
    }

    /// <summary>True if there is a listener, or may be one.</summary>
    public bool IsHeard => _isPending || _source?.HasListeners() == true;

    /// <summary>Starts an activity. Only for the thread of <see cref="HostCalls.Traces"/>.</summary>
    public Activity? Start(string name, ActivityKind kind, ActivityContext parent, DateTime startedAt)
    {
        // The thread serves all calls, so the last activity must not become the parent.
        Activity.Current = null;
        return _source?.StartActivity(name, kind, parent, null, null, startedAt);
    }

    private void Create(string name, string version)
    {
        try
        {
            _source = new ActivitySource(name, version);
        }
        finally
        {
            _isPending = false;
        }
    }
}
