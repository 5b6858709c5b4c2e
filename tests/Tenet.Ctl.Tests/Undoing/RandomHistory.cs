using System.Text;
using System.Text.Json;
using Tenet.Client;

namespace Tenet.Ctl.Tests.Undoing;

/// <summary>Writes random bytes, and compares each diff, rollback and undo with a model of all states.</summary>
internal sealed class RandomHistory(Stage stage, int seed)
{
    private static readonly string[] Prefixes = ["/a", "/a/", "/b/"];
    private static readonly string[] Endings = ["", "x", "y", "\0", "\u00ff", "\u00ff\u00ff", "\n", "/", "0", "\u001b[2J"];

    private readonly Random _random = new(seed);
    private readonly Dictionary<long, Dictionary<string, string>> _states = [];
    private Dictionary<string, string> _model = [];

    /// <param name="beforeReading">Gets the current revision before each round of commands.</param>
    public async Task RunAsync(Func<long, Task>? beforeReading = null)
    {
        for (int round = 0; round < 8; round++)
        {
            for (int i = 0; i < 15; i++)
                await WriteAsync();
            await (beforeReading?.Invoke(_states.Keys.Max()) ?? Task.CompletedTask);
            long[] revisions = [.. _random.GetItems(_states.Keys.ToArray(), 2).Order()];
            string prefix = Pick(Prefixes);
            await DiffAsync(prefix, revisions[0], revisions[1]);
            await RollBackAsync(prefix, revisions[0]);
        }
    }

    private static string Text(JsonElement json, string name) => json.TryGetProperty(name, out JsonElement bytes) ? Encoding.Latin1.GetString(bytes.GetBytesFromBase64()) : "";

    private static string? Side(JsonElement change, string name) => change.TryGetProperty(name, out JsonElement pair) ? Text(pair, "value") : null;

    private static bool Has(string prefix, string key) => key.StartsWith(prefix, StringComparison.Ordinal);

    private string Pick(string[] choices) => choices[_random.Next(choices.Length)];

    private async Task WriteAsync()
    {
        string key = Pick(Prefixes) + Pick(Endings);
        byte[] value = new byte[_random.Next(3)];
        _random.NextBytes(value);
        _model = new(_model) { [key] = Encoding.Latin1.GetString(value) };
        if (_random.Next(3) > 0)
            await stage.Client.Kv.PutAsync(Encoding.Latin1.GetBytes(key), value);
        else if (_model.Remove(key))
            await stage.Client.Kv.DeleteAsync(Encoding.Latin1.GetBytes(key));
        _states[(await stage.Client.Kv.RangeAsync(KeyRange.Single("k"))).Revision] = _model;
    }

    private async Task DiffAsync(string prefix, long from, long to)
    {
        IEnumerable<(string, string?, string?)> expected = _states[from].Keys.Union(_states[to].Keys).Where(key => Has(prefix, key)).Order(StringComparer.Ordinal)
            .Select(key => (key, _states[from].GetValueOrDefault(key), _states[to].GetValueOrDefault(key))).Where(static each => each.Item2 != each.Item3);
        JsonElement json = JsonElement.Parse((await stage.RunAsync($"diff {prefix} --from {from} --to {to} -w json")).Says(0).Out);
        Assert.True(
            expected.SequenceEqual(json.GetProperty("changes").EnumerateArray().Select(static each => (Text(each, "key"), Side(each, "before"), Side(each, "after")))),
            $"seed {seed}: {json}");
    }

    private async Task RollBackAsync(string prefix, long to)
    {
        Dictionary<string, string> before = _model;
        _model = new(before.Where(each => !Has(prefix, each.Key)).Concat(_states[to].Where(each => Has(prefix, each.Key))));
        ToolRun run = (await stage.RunAsync($"rollback {prefix} --to {to} --yes")).Says(0);
        Assert.DoesNotContain('\u001b', run.Out);
        await RequireModelAsync();
        (await stage.RunAsync($"rollback {prefix} --to {to}")).Says(0, "Nothing to write.");
        if (run.Out.Contains("Nothing to write.", StringComparison.Ordinal) || _random.Next(2) == 0)
            return;
        (await Stage.RunAsync([.. run.Undo, "--yes", "--command-timeout=30s"])).Says(0);
        _model = before;
        await RequireModelAsync();
    }

    private async Task RequireModelAsync() => Assert.Equal(
        _model.OrderBy(static each => each.Key, StringComparer.Ordinal).Select(static each => $"{each.Key}={each.Value}").Prepend($"seed {seed}"), (await stage.KeysAsync()).Prepend($"seed {seed}"));
}
