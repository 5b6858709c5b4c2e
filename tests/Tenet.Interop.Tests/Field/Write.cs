using System.Text;
using System.Text.Json.Nodes;

namespace Tenet.Interop.Tests.Field;

/// <summary>A write to a key. The test's programs write each key once, so the keys that are stored are the whole history.</summary>
internal readonly record struct Write(string Key, long Revision)
{
    /// <summary>Reads a key-value pair as etcdctl prints it.</summary>
    public static Write FromJson(JsonNode kv) => new(Encoding.UTF8.GetString(Convert.FromBase64String((string)kv["key"]!)), (long)kv["mod_revision"]!);

    /// <summary>Every acknowledged write is stored with its revision, and each watch reports all stored writes, once and in order.</summary>
    /// <param name="cluster">Where the writes went.</param>
    /// <param name="prefix">What their keys begin with.</param>
    /// <param name="acknowledged">The writes that were acknowledged before this call. The programs go on writing.</param>
    /// <param name="watches">Each gives the events that a watch has reported so far.</param>
    public static async Task CheckAsync(FieldCluster cluster, string prefix, IReadOnlyList<Write> acknowledged, params IEnumerable<Func<IReadOnlyList<Write>>> watches)
    {
        List<Write> stored = await cluster.ListAsync(prefix);
        Assert.NotEmpty(acknowledged);
        Assert.Empty(acknowledged.Except(stored));
        long last = stored[^1].Revision;
        foreach (Func<IReadOnlyList<Write>> events in watches)
        {
            await Eventually.TrueAsync(
                $"a watch of {prefix} has reached revision {last}", _ => Task.FromResult(events().Any(seen => seen.Revision >= last)), Site.WaitMax);
            Assert.Equal(stored, events().Where(seen => seen.Revision <= last));
        }
    }
}
