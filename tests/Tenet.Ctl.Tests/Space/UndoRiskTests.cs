using System.Text.RegularExpressions;
using Tenet.State.Apply;

namespace Tenet.Ctl.Tests.Space;

/// <summary>A preview says when there is no space to undo it.</summary>
public sealed class UndoRiskTests
{
    private const string Warning = "may be impossible to undo";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_deletion_that_leaves_no_space_for_its_undo_is_warned_of_and_the_advice_saves_the_keys(bool upkeep)
    {
        using TemporaryDirectory directory = new();
        await using SpaceSubject member = await FilledAsync(upkeep);
        await File.WriteAllTextAsync(directory["a.yaml"], "only: this");
        Assert.DoesNotContain(Warning, await member.RunAsync("rollback", "/a/11", "--to=1", "--dry-run"), StringComparison.Ordinal);
        Assert.DoesNotContain(Warning, await member.RunAsync("import", directory["a.yaml"], "--prefix=/a/", "--dry-run"), StringComparison.Ordinal);
        Assert.Contains("\"undo_at_risk\"", await member.RunAsync("rollback", "/a/", "--to=1", "--dry-run", "-w", "json"), StringComparison.Ordinal);

        string preview = await member.RunAsync("import", directory["a.yaml"], "--prefix=/a/", "--prune", "--dry-run");

        await SpaceSubject.FollowAsync([Regex.Match(preview, $"{Warning}.*\n  (.*)").Groups[1].Value.Replace("FILE", directory["saved.json"], StringComparison.Ordinal)]);
        Assert.Contains("120 equal", await member.RunAsync("import", directory["saved.json"], "--check"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_who_is_not_root_is_warned_too()
    {
        await using SpaceSubject member = await FilledAsync(upkeep: true);
        string[] setup = ["user add root:r", "user grant-role root root", "user add app:p", "role add app", "user grant-role app app", "role grant-permission app readwrite /a/ --prefix", "auth enable"];
        foreach (string line in setup)
            await member.RunAsync(line.Split(' '));

        Assert.Contains(Warning, await member.RunAsync("rollback", "/a/", "--to=1", "--dry-run", "--user=app:p"), StringComparison.Ordinal);
    }

    private static async Task<SpaceSubject> FilledAsync(bool upkeep)
    {
        SpaceSubject member = await SpaceSubject.TenetAsync(QuotaMode.InUse, upkeep);
        for (int i = 0; i < 120; i++)
            await member.PutAsync($"/a/{i}", 20_000);
        return member;
    }
}
