using System.Text.RegularExpressions;

namespace Tenet.Ctl.Tests.Space;

/// <summary>A plan whose result fits the quota of a prefix is written, however full that is now.</summary>
public sealed class FullPrefixTests
{
    [Theory]
    [InlineData("--keys=200", 200)]
    [InlineData("--keys=300", 150)]
    [InlineData("--bytes=26000", 400)]
    public async Task A_rollback_deletes_first_when_its_creations_do_not_fit(string limit, int scratch)
    {
        await using SpaceSubject member = await SpaceSubject.TenetAsync();
        long good = await PutAsync(member, "/app/config/", 200, bytes: 100);
        string wanted = await ContentAsync(member);
        await member.RunAsync("del", "/app/", "--prefix");
        await PutAsync(member, "/app/scratch/", scratch, bytes: 100);
        await member.RunAsync("quota", "set", "/app/", limit);

        await member.RunAsync("rollback", "/app/", "--to", $"{good}", "--yes");

        Assert.Equal(wanted, await ContentAsync(member));
    }

    [Fact]
    public async Task An_import_shrinks_values_first_when_its_creations_do_not_fit()
    {
        using TemporaryDirectory directory = new();
        await using SpaceSubject member = await SpaceSubject.TenetAsync();
        await PutAsync(member, "/app/config/", 200, bytes: 100);
        await member.PutAsync("/app/log", 1);
        string wanted = await ContentAsync(member);
        await member.RunAsync("export", "/app/", "-o", directory["saved.json"]);
        await member.RunAsync("del", "/app/config/", "--prefix");
        await member.PutAsync("/app/log", 30_000);
        await member.RunAsync("quota", "set", "/app/", "--bytes=30000");

        await member.RunAsync("import", directory["saved.json"], "--yes");

        Assert.Equal(wanted, await ContentAsync(member));
    }

    [Fact]
    public async Task A_small_rollback_whose_result_does_not_fit_writes_nothing_until_its_advice_is_followed()
    {
        await using SpaceSubject member = await SpaceSubject.TenetAsync();
        string[] rollback = ["rollback", "/app/", "--to", $"{await PutAsync(member, "/app/config/", 3, bytes: 1)}", "--yes"];
        string wanted = await ContentAsync(member);
        await member.RunAsync("del", "/app/", "--prefix");
        await member.PutAsync("/app/scratch", 1);
        await member.RunAsync("quota", "set", "/app/", "--keys=2");
        string before = await ContentAsync(member);

        string error = (await member.TryAsync(rollback)).Error;

        Assert.Matches("0 of 4 keys written.*once the prefix has space", error);
        Assert.Equal(before, await ContentAsync(member));
        await member.RunAsync([.. Regex.Match(error, "'tenetctl (.*) COUNT'").Groups[1].Value.Split(' '), "3"]);
        await member.RunAsync(rollback);
        Assert.Equal(wanted, await ContentAsync(member));
    }

    private static Task<string> ContentAsync(SpaceSubject member) => member.RunAsync("get", "/app/", "--prefix");

    /// <returns>The revision afterwards.</returns>
    private static async Task<long> PutAsync(SpaceSubject member, string prefix, int count, int bytes) =>
        (await Task.WhenAll(Enumerable.Range(0, count).Select(i => member.PutAsync($"{prefix}{i}", bytes)))).Max(static put => put.Header.Revision);
}
