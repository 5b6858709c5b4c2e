using System.Text.Json.Nodes;

namespace Tenet.Interop.Tests.Setup;

/// <summary>The connection files that <c>init</c>, <c>join</c> and <c>user issue</c> write, and the variables of a real process.</summary>
[Trait("Run", "Long")]
public sealed class ConnectionFileTests
{
    [Fact]
    public async Task A_machines_file_follows_the_voters_and_an_issued_one_works_where_it_is_moved()
    {
        await using Installed first = new("n1"), second = new("n2"), standby = new("n3"), laptop = new(null);
        laptop.Variables["TENET_CONTEXTS"] = laptop["contexts"];
        string token = await first.ServeAsync("init");
        await ListsAsync(first, first);
        await second.ServeAsync("join", token);
        await standby.ServeAsync("join", token, "--standby");
        await first.ListsAsync("standbys", standby);
        await ListsAsync(first, first, second);
        await ListsAsync(second, second, first);
        await ListsAsync(standby, [.. new[] { first, second }.OrderBy(static one => one.Url, StringComparer.Ordinal)]);

        await first.ControlAsync("user", "issue", "app", "--prefix=/app/", "--output", first["app"]);
        Directory.Move(first["app"], laptop["moved"]);
        await laptop.ControlAsync("context", "add", "app", laptop["moved"]);
        await laptop.ControlAsync("context", "add", "admin", second["pki/connection.json"]);
        await laptop.ControlAsync("context", "use", "app");
        await laptop.ControlAsync("put", "/app/a", "1");
        Assert.Contains("permission denied", (await laptop.TryControlAsync("put", "/b", "1")).Errors);

        // The variable wins over the current context, and the flag over the variable.
        laptop.Variables["ETCDCTL_CONTEXT"] = "admin";
        Assert.Equal("", (await laptop.TryControlAsync("put", "/b", "1")).Errors);
        Assert.Contains("permission denied", (await laptop.TryControlAsync("--context=app", "put", "/b", "1")).Errors);
        Assert.Contains("ETCDCTL_CONTEXT is set", (await laptop.TryControlAsync("context", "current")).Errors);
        laptop.Variables["ETCDCTL_ENDPOINTS"] = standby.Url;
        Assert.Contains("the context admin is not used", (await laptop.TryControlAsync("status")).Errors);

        // A machine that its variable names wins too. It needs no connection file, which older releases have not written.
        first.Variables["TENET_CONTEXTS"] = laptop["contexts"];
        File.Delete(first["pki/connection.json"]);
        await File.WriteAllTextAsync(first["b.env"], "B=2\n");
        Assert.Contains("  tenetctl --context=local rollback ", await first.ControlAsync("import", first["b.env"], "--prefix=/b/", "--yes"));
        string members = await first.ControlAsync("member", "list");
        await first.ControlAsync("member", "remove", members.Split('\n').Single(static line => line.Contains(", n2, ", StringComparison.Ordinal)).Split(',')[0]);
        await ListsAsync(first, first);
    }

    private static Task ListsAsync(Installed machine, params Installed[] voters) => Eventually.TrueAsync($"the file of {machine.Url} lists {voters.Length} voters", () =>
        File.Exists(machine["pki/connection.json"])
        && JsonNode.Parse(File.ReadAllText(machine["pki/connection.json"]))!["endpoints"]!.AsArray().Select(static url => (string)url!).SequenceEqual(voters.Select(static one => one.Url)));
}
