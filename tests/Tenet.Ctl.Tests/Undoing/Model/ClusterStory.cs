using System.Text;
using System.Text.Json;
using Tenet.Client;

namespace Tenet.Ctl.Tests.Undoing.Model;

/// <summary>
/// Users write, leases expire, and commands undo, each at a member of its own. What has happened is read from a watch, as etcd's clients see it. Every
/// answer is compared with what the manual says of that.
/// </summary>
internal sealed class ClusterStory(TlsCluster cluster, int seed)
{
    private const int QuotaKeys = 3;
    private const string Expiry = "lease_expired";

    private static readonly string[] Keys = ["/a/1", "/a/2", "/a/3", "/a/4", "/q/1", "/q/2", "/q/3", "/q/4", "/q/5"];

    private readonly Random _random = new(seed);
    private readonly List<Write> _writes = [];
    private readonly List<(string Time, long Revision)> _moments = [];
    private long _lasting;
    private int _serial;

    /// <summary>The kinds of commands that have written keys, and what they have met.</summary>
    public HashSet<string> Seen { get; } = [];

    private long Revision => _writes.Count == 0 ? 1 : _writes[^1].Revision;

    private Dictionary<string, Content?> State => Keys.ToDictionary(static key => key, key => _writes.FindLast(write => write.Key == key)?.After);

    public async Task RunRoundAsync()
    {
        if (_lasting == 0)
        {
            _lasting = (await cluster.Root.Leases.GrantAsync(TimeSpan.FromHours(1))).Id;
            (await RunAsync("root", $"quota set /q/ --keys {QuotaKeys}")).Says(0);
        }

        await NoteMomentAsync();
        await WriteAsync(16);
        long start = Revision;
        await WriteWithExpiringLeaseAsync();
        await RollBackAsync("an author", $"--author bob --since {start}", write => write.Author == "bob" && write.Revision > start);
        await CompareMembersAsync();

        // The first revisions are those that new members have not seen.
        string author = _random.Pick(ModelSelection.Authors);
        await RollBackAsync("an author", $"--author {author} --since 1", write => write.Author == author);
        long only = Revision;
        await RollBackAsync("a revision", $"--only {only}", write => write.Revision == only);
        (string time, long revision) = _random.Pick(_moments);
        await RollBackAsync("the state", $"/ --to {time}", write => write.Revision > revision);
        await ImportAsync();
    }

    private static void Same<T>(string what, IEnumerable<T> expected, IEnumerable<T> actual)
    {
        (string wanted, string got) = (string.Join('\n', expected.Order()), string.Join('\n', actual.Order()));
        Assert.True(wanted == got, $"{what} should give\n{wanted}\nbut gave\n{got}");
    }

    private Task<ToolRun> RunAsync(string user, string line) => cluster.RunAsync(_random.Next(3), user, line);

    /// <summary>Reads the changes since the last call, which are all by one author.</summary>
    private async Task<List<Write>> ObserveAsync(string author)
    {
        (int before, long now) = (_writes.Count, (await cluster.Root.Kv.RangeAsync(KeyRange.Single("k"))).Revision);
        if (now == Revision)
            return [];
        await foreach (WatchBatch batch in cluster.Root.Watch.BatchesAsync(KeyRange.All, new WatchOptions { StartRevision = Revision + 1 }))
        {
            _writes.AddRange(batch.Events.Select(each =>
                new Write(each.Item.ModRevision, author, each.Item.KeyText, each.Kind == WatchEventKind.Delete ? null : new(each.Item.ValueText, each.Item.LeaseId))));
            if (Revision == now)
                break;
        }

        return _writes[before..];
    }

    /// <summary>Members apply a write some time apart, so a moment has none near it.</summary>
    private async Task NoteMomentAsync()
    {
        DateTimeOffset time = DateTimeOffset.UtcNow.AddSeconds(2);
        await Eventually.TrueAsync("the time has passed", () => DateTimeOffset.UtcNow > time.AddSeconds(2));
        _moments.Add(($"@{time.ToUnixTimeSeconds()}", Revision));
    }

    private async Task WriteAsync(int count)
    {
        for (int i = 0; i < count; i++)
        {
            (string user, string key) = (_random.Pick(ModelSelection.Authors), _random.Pick(Keys));
            ToolRun run = await RunAsync(user, _random.Pick($"del {key}", $"put {key} v{_serial++}", $"put {key} v{_serial++}", $"put {key} v{_serial++} --lease {_lasting:x}"));
            if (run.ExitCode != 0)
                run.Says(1, "prefix quota exceeded");
            await ObserveAsync(user);
        }
    }

    /// <summary>bob overwrites a permanent key, and ann another, with a lease that then expires.</summary>
    private async Task WriteWithExpiringLeaseAsync()
    {
        foreach ((string user, string key) in new[] { ("bob", "/a/1"), ("ann", "/a/2") })
        {
            await cluster.Root.Kv.PutAsync(key, $"good{_serial++}");
            await ObserveAsync("root");
            KeptLease lease = await cluster.Root.Leases.HoldAsync(TimeSpan.FromSeconds(5));
            (await RunAsync(user, $"put {key} bad --lease {lease.Id:x}")).Says(0);
            await ObserveAsync(user);
            await lease.AbandonAsync();
            await Eventually.TrueAsync("the lease has expired", async _ => await cluster.Root.Kv.GetAsync(key) is null);
            await ObserveAsync(Expiry);
        }
    }

    private async Task CompareMembersAsync()
    {
        (string time, long revision) = _random.Pick(_moments);
        for (int member = 0; member < 3; member++)
        {
            await RequireListAsync(member, "--since 1", static _ => true);
            await RequireListAsync(member, "--since 1 --author ann", static write => write.Author == "ann");
            await RequireListAsync(member, $"--since {time}", write => write.Revision > revision);
        }

        ToolRun[] plans = await Task.WhenAll(Enumerable.Range(0, 3).Select(member => cluster.RunAsync(member, "root", $"rollback --author bob --since {time} --dry-run -w json")));
        Assert.Single(plans.Select(static run => string.Concat(JsonElement.Parse(run.Says(0).Out).EnumerateObject().Where(static each => each.Name != "point"))).Distinct());
    }

    private async Task RequireListAsync(int member, string flags, Func<Write, bool> has)
    {
        ToolRun run = (await cluster.RunAsync(member, "root", $"history {flags} --limit 0 --show 0 -w json")).Says(0);
        Same(
            $"`history {flags}` at member {member}",
            _writes.Where(has).Select(static write => (write.Revision, write.Author, write.Key, HasTime: true)),
            from revision in JsonElement.Parse(run.Out).GetProperty("revisions").EnumerateArray()
            let author = revision.TryGetProperty("author", out JsonElement name) ? name : revision.GetProperty("author_kind")
            from change in revision.GetProperty("changes").EnumerateArray()
            let key = Encoding.UTF8.GetString(change.GetProperty("key").GetBytesFromBase64())
            select (revision.GetProperty("revision").GetInt64(), author.GetString()!, key, revision.TryGetProperty("time", out _)));
    }

    private Task RollBackAsync(string kind, string flags, Func<Write, bool> has) => RunAndUndoAsync(kind, $"rollback {flags} --yes", Without(has));

    private async Task ImportAsync()
    {
        Dictionary<string, Content?> wanted = State;
        Dictionary<string, string> file = Keys.Where(static key => key != "/a/1" && key != "/q/5").ToDictionary(static key => key, _ => $"file{_serial++}");
        foreach ((string key, string value) in file)
            wanted[key] = new(value, 0);
        await File.WriteAllTextAsync(cluster.PathOf("keys.json"), JsonSerializer.Serialize(file));
        await RunAndUndoAsync("an import", $"import {cluster.PathOf("keys.json")} --yes", wanted);
    }

    /// <summary>Runs a command, lets others write, and runs the undo that it has printed.</summary>
    private async Task RunAndUndoAsync(string kind, string line, Dictionary<string, Content?> wanted)
    {
        ToolRun run = await RunAsync("root", line);
        HashSet<long> own = await RequireAsync(kind, line, run, wanted);
        if (own.Count == 0)
            return;
        await WriteAsync(3);
        wanted = Without(write => own.Contains(write.Revision));
        await RequireAsync("an undo", $"the undo of {line}", await Stage.RunAsync([.. run.Undo, "--yes", "--command-timeout=30s", "--dial-timeout=30s"]), wanted);
    }

    /// <summary>A command that would end above the quota stops on its way.</summary>
    /// <returns>The revisions that it has written.</returns>
    private async Task<HashSet<long>> RequireAsync(string kind, string line, ToolRun run, Dictionary<string, Content?> wanted)
    {
        List<Write> written = await ObserveAsync("root");
        Assert.All(written, write => Assert.True(wanted[write.Key] == write.After, $"`{line}` has written {write}"));
        if (written.Count > 0)
            Seen.Add(kind);
        if (wanted.Count(static each => each.Key.StartsWith("/q/", StringComparison.Ordinal) && each.Value is not null) > QuotaKeys)
        {
            run.Says(1, "prefix quota exceeded");
            Seen.Add("the quota");
        }
        else
        {
            run.Says(0);
            Same($"`{line}`", wanted.Select(static each => $"{each}"), State.Select(static each => $"{each}"));
        }

        return [.. written.Select(static write => write.Revision)];
    }

    /// <summary>What each key is if its selected changes are taken off the end of its history. An expiry goes with the write before it.</summary>
    private Dictionary<string, Content?> Without(Func<Write, bool> has) => Keys.ToDictionary(static key => key, key =>
    {
        List<Write> all = _writes.FindAll(write => write.Key == key);
        int kept = all.Count;
        while (kept > 0 && (has(all[kept - 1]) || (all[kept - 1].Author == Expiry && has(all[kept - 2]))))
            kept--;
        Content? before = kept == 0 ? null : all[kept - 1].After;
        if (before is not null && all[^1].Author == Expiry && !has(all[^1]))
            Seen.Add("an expiry");
        bool hasLostLease = before is { Lease: not 0 } && before.Lease != _lasting;
        return hasLostLease ? all[^1].After : before;
    });

    private sealed record Content(string Value, long Lease);

    /// <summary>A change of one key. It has no content if it is a deletion.</summary>
    private sealed record Write(long Revision, string Author, string Key, Content? After);
}
