using System.Text;
using System.Text.Json;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Hosting;

namespace Tenet.Ctl.Tests.Undoing.Model;

/// <summary>Clusters that are restored from each other through one archive. All is done with the tools, and every answer is compared with a model.</summary>
internal sealed class ModelStory(int seed) : IAsyncDisposable
{
    /// <summary>Times are kept in milliseconds, so no write may share one with a moment.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(2);

    private readonly Random _random = new(seed);
    private readonly TemporaryDirectory _scratch = new();
    private readonly List<ModelMoment> _moments = [];
    private ModelState _state = ModelState.Empty;
    private Stage? _stage;
    private long _compacted;
    private int _serial;

    /// <summary>The number of keys that rollbacks have written.</summary>
    public int Undone { get; private set; }

    private Stage Stage => _stage!;

    public async Task RunAsync(int timelines, int rounds)
    {
        await FoundAsync();
        for (int timeline = 0; timeline < timelines; timeline++)
        {
            if (timeline > 0)
                await RestoreAsync(_random.Pick(_moments), archives: true);
            for (int round = 0; round < rounds; round++)
                await RunRoundAsync();
            foreach (ModelMoment moment in _moments)
                await ReadOnlineAsync(moment);
        }

        foreach (ModelMoment moment in _moments)
        {
            await RestoreAsync(moment, archives: false);
            foreach (string name in (string[])[moment.Time, moment.Point])
                Assert.Equal(moment.State.Printed, await BackupAsync("get", "/", "--prefix", "--at", name));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _scratch.Dispose();
    }

    private static string Text(JsonElement json, string name) => Encoding.UTF8.GetString(json.GetProperty(name).GetBytesFromBase64());

    private static IEnumerable<(string, string)> Exported(string json) => JsonElement.Parse(json).EnumerateObject().Select(static each => (each.Name, each.Value.GetString()!));

    private static void Same<T>(string command, IEnumerable<T> expected, IEnumerable<T> actual)
    {
        (string wanted, string got) = (string.Join('\n', expected.Order()), string.Join('\n', actual.Order()));
        Assert.True(wanted == got, $"`{command}` should give\n{wanted}\nbut gave\n{got}");
    }

    private static async Task PauseAsync(TimeSpan pause)
    {
        DateTimeOffset end = DateTimeOffset.UtcNow + pause;
        await Eventually.TrueAsync("that time has passed", () => DateTimeOffset.UtcNow > end);
    }

    private async Task<string> RunAsync(string line, string user = "root")
    {
        ToolRun run = await Stage.RunAsync($"{line} --user {user}:password");
        Assert.True(run.ExitCode == 0, $"`{line}` failed:\n{run.Out}{run.Error}");
        return run.Out;
    }

    private async Task<string> BackupAsync(params string[] words)
    {
        using MemoryStream output = new();
        using MemoryStream error = new();
        int code = await Utl.Commands.CommandTree.Create(OsFileSystem.Instance).RunAsync(
            ["backup", .. words, $"--backup-url=file://{_scratch["archive"]}"], new CommandConsole(Stream.Null, output, error));
        Assert.True(code == 0, $"`backup {string.Join(' ', words)}` failed:\n{Encoding.UTF8.GetString(error.ToArray())}");
        return Encoding.UTF8.GetString(output.ToArray());
    }

    private async Task StartAsync(string directory, bool archives)
    {
        _stage = await Stage.StartAsync(host: options => TenetOptions.InProcess(directory) with
        {
            ListenClientUrls = options.ListenClientUrls,
            Member = options.Member with { DataDirectory = directory, AdvertisePeerUrls = ["http://localhost:2380"], ArchiveInterval = TimeSpan.FromSeconds(2) },
            Archive = archives ? new DirectoryStore(OsFileSystem.Instance, _scratch["archive"]) : null,
        });
        if (archives)
            await Stage.RunUntilWellAsync("backup now --user root:password");
    }

    private ValueTask StopAsync() => Interlocked.Exchange(ref _stage, null)?.DisposeAsync() ?? default;

    private async Task FoundAsync()
    {
        Directory.CreateDirectory(_scratch["archive"]);
        await StartAsync(_scratch["first"], archives: true);
        await RunAsync("role add root");
        foreach (string user in ModelSelection.Authors)
        {
            await RunAsync($"user add {user}:password");
            await RunAsync($"user grant-role {user} root");
        }

        _state = _state with { Users = [.. ModelSelection.Authors] };
        await SwitchLoginAsync();
    }

    private async Task RestoreAsync(ModelMoment moment, bool archives)
    {
        await StopAsync();
        string directory = _scratch[$"restored-{_serial++}"];
        await BackupAsync("restore", "--to", _random.Pick(moment.Time, moment.Point), "--data-dir", directory);
        await StartAsync(directory, archives);
        _compacted = JsonElement.Parse(await RunAsync("get k -w json")).GetProperty("header").GetProperty("revision").GetInt64();
        Assert.All(_moments, earlier => Assert.True(earlier.State.Revision < _compacted, "the revision went back"));
        _state = moment.State with { Revision = _compacted, Moments = moment.State.Moments.Add(moment) };
        Assert.Equal(_state.Printed, await RunAsync("get / --prefix"));
        Same("user list", _state.Users, (await RunAsync("user list")).Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(_state.NeedsLogin, (await Stage.RunAsync("get k")).ExitCode != 0);
    }

    private async Task RunRoundAsync()
    {
        await WriteAsync(8);

        // These make no revision, so only an entry tells this moment from the last write.
        await (_random.Next(3) == 0 || !_state.NeedsLogin ? SwitchLoginAsync() : SwitchUserAsync());
        await NoteMomentAsync();
        await SwitchUserAsync();
        await WriteAsync(6);
        if (_random.Next(3) > 0 && _state.Revision > _compacted)
            await RunAsync($"compaction --physical {_compacted = _random.NextInt64(_compacted, _state.Revision) + 1}");
        for (int i = 0; i < 3; i++)
            await UndoAsync(ModelSelection.Choose(_random, _state));
    }

    private async Task WriteAsync(int count)
    {
        for (int i = 0; i < count; i++)
        {
            (string user, string key, string value) = (_random.Pick(ModelSelection.Authors), _random.Pick(ModelSelection.Keys), $"v{_random.Next(6)}");
            string prefix = _random.Pick(key, key[..3]);
            bool deletes = _random.Next(4) == 0;
            await RunAsync(deletes ? $"del --prefix {prefix}" : $"put {key} {value}", user);
            _state = _state.With(user, deletes ? _state.Keys.Where(each => each.Key.StartsWith(prefix, StringComparison.Ordinal)).Select(static each => (each.Key, (string?)null)) : [(key, value)]);
        }
    }

    private async Task SwitchLoginAsync()
    {
        await RunAsync(_state.NeedsLogin ? "auth disable" : "auth enable");
        _state = _state with { NeedsLogin = !_state.NeedsLogin };
    }

    private async Task SwitchUserAsync()
    {
        string user = $"guest{_random.Next(3)}";
        await RunAsync(_state.Users.Contains(user) ? $"user delete {user}" : $"user add {user}:password");
        _state = _state with { Users = _state.Users.SymmetricExcept([user]) };
    }

    private async Task NoteMomentAsync()
    {
        // A member makes the archive's mark for an entry after it has answered. It applies this one only after that.
        await RunAsync("del absent");
        await PauseAsync(Quiet);
        string time = $"{DateTime.UtcNow:O}";
        await PauseAsync(Quiet);
        _moments.Add(new ModelMoment(_state, time, Points.First((await Stage.RunAsync($"get k --at {time} --user root:password")).Says(0).Error)));
        _state = _state with { Moments = _state.Moments.Add(_moments[^1]) };
    }

    private async Task UndoAsync(ModelSelection selection)
    {
        string history = $"history {selection.Words} --limit 0 --show 0 -w json";
        Same(
            history,
            _state.Changes.Where(selection.Has).Select(static each => (each.Revision, each.Author ?? "anonymous", each.Kind, each.Key)),
            from revision in JsonElement.Parse(await RunAsync(history)).GetProperty("revisions").EnumerateArray()
            let author = revision.TryGetProperty("author", out JsonElement name) ? name : revision.GetProperty("author_kind")
            from change in revision.GetProperty("changes").EnumerateArray()
            select (revision.GetProperty("revision").GetInt64(), author.GetString(), change.GetProperty("kind").GetString(), Text(change, "key")));
        Same($"export {selection.Words}", selection.Overwritten(_state), Exported(await RunAsync($"export {selection.Words}")));

        ModelState before = _state;
        _state = _state.With("root", selection.Undone(_state));
        Undone += _state.Changes.Count - before.Changes.Count;
        ToolRun run = await Stage.RunAsync($"rollback {selection.Words} --yes --user root:password");
        if (before.Changes.Exists(selection.Has.Invoke) && !selection.ComparesStates)
            run.Says(0);
        else if (run.ExitCode != 0 || !selection.ComparesStates)
            run.Says(1, "nothing is selected");
        Same($"rollback {selection.Words}", _state.Keys, Exported(await RunAsync("export")));
        Same(
            $"the keys written by rollback {selection.Words}",
            _state.Changes.Skip(before.Changes.Count).Where(static each => each.After is not null).Select(static each => each.Key),
            (await RunAsync($"get / --prefix --keys-only --min-mod-rev {before.Revision + 1}")).Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    private async Task ReadOnlineAsync(ModelMoment moment)
    {
        if (!_state.Moments.Exists(own => own.Point == moment.Point))
        {
            // The cluster has never been in that state.
            foreach (string foreign in (string[])[moment.Time, moment.Point])
                Assert.Empty((await Stage.RunAsync($"get / --prefix --at {foreign} --user root:password")).Says(1).Out);
            return;
        }

        string[] names = [moment.Time, moment.Point, $"{moment.State.Revision}"];
        foreach (string name in names)
            Assert.Equal(moment.State.Printed, await RunAsync($"get / --prefix --at {name}"));
        Same("export --at", moment.State.Keys, Exported(await RunAsync($"export --at {_random.Pick(names)}")));
        Same(
            "diff --from",
            ModelSelection.Keys.Select(key => (key, moment.State.ValueOf(key), _state.ValueOf(key))).Where(static each => each.Item2 != each.Item3),
            JsonElement.Parse(await RunAsync($"diff / -w json --from {_random.Pick(names)}")).GetProperty("changes").EnumerateArray()
                .Select(static each => (Text(each, "key"), Side(each, "before"), Side(each, "after"))));
        string[] events = [.. _state.Changes.Skip(moment.State.Changes.Count).Select(static each => $"{(each.After is null ? "DELETE" : "PUT")} {each.Key} {each.After}")];
        string[] watch = ["watch", "/", "--prefix", "--since", _random.Pick(names), "--endpoints", Stage.Endpoint, "--user", "root:password", "--command-timeout=30s", "--dial-timeout=30s"];
        Same("watch --since", events, (await TimeFlagTests.FirstLinesAsync(3 * events.Length, watch)).Chunk(3).Select(static lines => string.Join(' ', lines)));

        static string? Side(JsonElement change, string name) => change.TryGetProperty(name, out JsonElement pair) ? Text(pair, "value") : null;
    }
}
