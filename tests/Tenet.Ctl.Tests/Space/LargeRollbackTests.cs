using System.Text.RegularExpressions;
using Tenet.State.Apply;

namespace Tenet.Ctl.Tests.Space;

[Trait("Run", "Long")]
public sealed class LargeRollbackTests
{
    [Fact]
    public async Task The_preview_warns_that_upkeep_may_compact_the_source_and_its_advice_saves_the_rest()
    {
        using TemporaryDirectory directory = new();
        await using SpaceSubject member = await SpaceSubject.TenetAsync(QuotaMode.InUse, upkeep: true);
        string deletion = await FillAndDeleteAsync(member);
        Assert.Equal("", (await member.TryAsync("rollback", "/a/1/11", "--only", deletion, "--dry-run")).Error);
        string warning = (await member.TryAsync("rollback", "/a/1/", "--only", deletion, "--dry-run")).Error;
        Match advice = Assert.Single(Regex.Matches(warning, "^Warning: upkeep may compact .* 'tenetctl (.*) FILE'"));
        await member.RunAsync([.. advice.Groups[1].Value.Split(' '), directory["saved.json"]]);

        await member.RunAsync("rollback", "/a/1/", "--only", deletion, "--yes");
        await member.RunAsync("import", directory["saved.json"], "--only-new", "--yes");
        Assert.Equal(120, Regex.Count(await member.RunAsync("get", "/a/", "--prefix", "--keys-only"), "/a/"));
    }

    [Fact]
    public async Task Without_upkeep_there_is_no_warning()
    {
        await using SpaceSubject member = await SpaceSubject.TenetAsync();
        Assert.Equal("", (await member.TryAsync("rollback", "--only", await FillAndDeleteAsync(member), "--dry-run")).Error);
    }

    /// <returns>The revision of the deletion.</returns>
    private static async Task<string> FillAndDeleteAsync(SpaceSubject member)
    {
        long revision = 0;
        for (int i = 0; i < 120; i++)
            revision = (await member.PutAsync($"/a/{i % 2}/{i}", 20_000)).Header.Revision;
        await member.RunAsync("del", "/a/", "--prefix");
        return $"{revision + 1}";
    }
}
