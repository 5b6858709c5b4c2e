using System.Diagnostics.Tracing;

namespace Tenet.HostProgram;

/// <summary>Counts the garbage collections that code has asked for, if the variable COUNT_COLLECTIONS is set.</summary>
internal sealed class ForcedCollections : EventListener
{
    private const EventKeywords GarbageCollector = (EventKeywords)1;

    /// <summary>The runtime's reasons: induced, induced but not forced, induced and compacting, induced and aggressive.</summary>
    private static readonly uint[] Reasons = [1, 7, 10, 17];

    public int Count { get; private set; }

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == "Microsoft-Windows-DotNETRuntime" && Environment.GetEnvironmentVariable("COUNT_COLLECTIONS") is not null)
            EnableEvents(eventSource, EventLevel.Informational, GarbageCollector);
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        if (eventData is { EventName: "GCTriggered", Payload: [uint reason, ..] } && Reasons.Contains(reason))
            Count++;
    }
}
