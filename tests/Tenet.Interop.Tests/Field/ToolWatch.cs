using System.Text.Json.Nodes;

namespace Tenet.Interop.Tests.Field;

/// <summary>A watch by a tool that prints lines of JSON. If the tool ends, as it may while there is no leader, it goes on after its last event.</summary>
/// <param name="start">Starts the tool for the events after this revision.</param>
/// <param name="parse">The events of one line.</param>
internal sealed class ToolWatch(Func<long, RunningProgram> start, Func<JsonNode, IEnumerable<Write>> parse)
{
    /// <summary>The revision of an empty store.</summary>
    private const long Empty = 1;

    private List<Write> _earlier = [];
    private RunningProgram _program = start(Empty);

    public IReadOnlyList<Write> Events()
    {
        bool hasEnded = _program.HasExited;
        List<Write> events = [.. _earlier, .. _program.Log.Split('\n').Where(IsAnswer).SelectMany(line => parse(JsonNode.Parse(line)!))];
        if (hasEnded)
        {
            _earlier = events;
            _program = start(events.Count > 0 ? events[^1].Revision : Empty);
        }

        return events;
    }

    private static bool IsAnswer(string line) => line.StartsWith('{') && line.EndsWith('}');
}
