using System.Text.Json.Nodes;
using Tenet.Client;
using Tenet.Ctl.Tests.Undoing;

namespace Tenet.Ctl.Tests.Daily;

/// <summary>The verbs that people try.</summary>
public sealed class VerbTests
{
    [Fact]
    public async Task Ls_lists_the_level_that_splitting_all_keys_gives()
    {
        await using Stage stage = await Stage.StartAsync();
        Random random = new(107);

        // The letters next to the slash show whether a skipped folder takes a neighbour with it.
        string[] keys = [.. Enumerable.Range(0, 400).Select(_ => new string(random.GetItems("//.0a".AsSpan(), random.Next(1, 7)))).Distinct().Order(StringComparer.Ordinal)];
        await Task.WhenAll(keys.Select(key => stage.PutAsync(key, "")));

        foreach (string prefix in (string[])["", "/", "//", "a/", "/0/", "./"])
        {
            IEnumerable<string> level = keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
                .Select(key => key.IndexOf('/', Math.Max(1, prefix.Length)) is >= 0 and int slash ? key[..(slash + 1)] : key);
            Assert.Equal(string.Concat(level.Distinct().Select(static name => name + "\n")), (await stage.RunAsync($"ls {prefix}")).Says(0).Out);
        }
    }

    [Fact]
    public async Task Ls_takes_a_name_for_a_folder_or_else_for_a_beginning_and_escapes_keys()
    {
        await using Stage stage = await Stage.StartAsync();
        foreach (string key in (string[])["/app/a\n\e", "/app/db/host", "/apple"])
            await stage.PutAsync(key, "");

        Assert.Equal("/app/a\\n\\x1b\n/app/db/\n", (await stage.RunAsync("ls /app")).Out);
        Assert.Equal("/app/\n/apple\n", (await stage.RunAsync("ls /ap")).Out);
        Assert.Equal([false, true], JsonNode.Parse((await stage.RunAsync("ls /app/ -w json")).Out)!.AsArray().Select(static one => (bool)one!["folder"]!));
        Assert.Equal("[]\n", (await stage.RunAsync("ls /none -w json")).Says(0).Out);
    }

    [Fact]
    public async Task Ls_does_not_read_the_keys_in_folders()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.FillAsync(500);
        await stage.PutAsync("/b", "");
        await stage.RelayAsync();
        long asked = 0;
        stage.BeforeRange = request => Task.FromResult(asked += request is { KeysOnly: true, Limit: > 0 } ? request.Limit : 500);

        Assert.Equal("/a/\n/b\n", (await stage.RunAsync("ls /")).Out);

        Assert.InRange(asked, 2, 40);
    }

    [Theory]
    [InlineData("90", 90)]
    [InlineData("2h", 7200)]
    [InlineData("30500ms", 31)]
    public async Task A_put_with_a_ttl_gives_the_key_a_lease_of_its_own(string ttl, int seconds)
    {
        await using Stage stage = await Stage.StartAsync();

        Assert.Equal("OK\n", (await stage.RunAsync($"put a b --ttl {ttl}")).Says(0).Out);

        KeyValue key = (await stage.Client.Kv.GetAsync("a"))!;
        Assert.Equal(("b", TimeSpan.FromSeconds(seconds)), (key.ValueText, (await stage.Client.Leases.StatusAsync(key.LeaseId))!.Granted));
    }

    [Theory]
    [InlineData("put a b --ttl 0", 128, "above zero")]
    [InlineData("put a b --ttl=", 128, "above zero")]
    [InlineData("put a b --ttl=-5s", 128, "above zero")]
    [InlineData("put a b --ttl 5s --lease 1", 128, "choose one")]
    [InlineData("put a b --ttl 5s --ignore-lease", 128, "choose one")]
    [InlineData("lock a --wait=-1s", 128, "--wait must be between")]
    [InlineData("lock a --who true", 128, "takes only a name")]
    [InlineData("rm a", 1, "this?\n\tdel\n\n")]
    [InlineData("delete a", 1, "this?\n\tdel\n\n")]
    [InlineData("undo", 1, "this?\n\trollback\n\n")]
    [InlineData("list", 1, "this?\n\tls\n\n")]
    [InlineData("member rm a", 1, "this?\n\tremove\n\n")]
    [InlineData("kv", 1, "unknown command \"kv\" for \"tenetctl\"\nRun")]
    public async Task A_mistake_gets_the_way_on(string line, int exitCode, string text) => (await Stage.RunAsync(line.Split(' '))).Says(exitCode, text);
}
