using System.Globalization;
using System.Text.Json.Nodes;

namespace Tenet.Interop.Tests.Comparison;

/// <summary>etcd names the store's revision in every header of a watch. Tenet names one up to which the watcher has all events.</summary>
internal static class WatchHeaders
{
    public const string Reason = "a header of a watch is not ahead of its events";

    /// <summary>True if two streams, with a line of JSON for each response, are equal once etcd's has Tenet's headers.</summary>
    /// <param name="start">The start revision of the watch.</param>
    /// <param name="etcd">What etcd has sent.</param>
    /// <param name="tenet">What Tenet has sent.</param>
    public static bool AreOnlyDifference(long start, string etcd, string tenet)
    {
        if (start <= 0 || !etcd.StartsWith('{') || !tenet.StartsWith('{'))
            return false;
        return Responses(etcd).Select(Corrected).SequenceEqual(Responses(tenet), EqualityComparer<JsonNode>.Create(JsonNode.DeepEquals));

        JsonNode Corrected(JsonNode response)
        {
            if (response["created"] is not null)
                response["header"]!["revision"] = Math.Max(1, start - 1).ToString(CultureInfo.InvariantCulture);
            return response;
        }
    }

    private static IEnumerable<JsonNode> Responses(string stream) =>
        stream.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonNode.Parse(line)!).Select(static line => line["result"] ?? line);
}
