namespace Tenet.Foundation.Guests;

/// <summary>Makes calls that may not return, such as those of the host's code, one at a time.</summary>
internal class HostCalls(Sink sink) : SinkQueue<Action>(new SinkHealth(sink))
{
    /// <summary>For the listeners of meters, which belong to the process.</summary>
    public static HostCalls Meters { get; } = new(Sink.Metrics);

    /// <summary>For the listeners of activity sources, which belong to the process.</summary>
    public static HostCalls Traces { get; } = new(Sink.Traces);

    protected override void Write(List<Action> batch) => batch[0]();
}
