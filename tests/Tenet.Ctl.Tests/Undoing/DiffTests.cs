using System.Text.RegularExpressions;
using Google.Protobuf;
using Tenet.Client;
using Tenet.Ctl.Changes;

namespace Tenet.Ctl.Tests.Undoing;

public sealed class DiffTests
{
    [Fact]
    public async Task Each_difference_is_shown_with_its_revision_and_time()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.GrantAsync(7);
        await stage.PutAsync("/a/same", "v");
        await stage.PutAsync("/a/gone", "bye");
        await stage.PutAsync("/a/config", "host: a\nport: 1\n");
        await stage.DeleteAsync("/a/gone");
        await stage.PutAsync("/a/config", "host: a\nport: 2\n");
        await stage.PutAsync("/a/same", "v");
        await stage.PutAsync("/a/new\n", "\e[2J", 7);
        await stage.PutAsync("/b/other", "v");

        string text = Regex.Replace(Points.Short((await stage.RunAsync("diff /a/ --from 4")).Says(0).Out), @"\d{4}-[\d-]+T[\d:]+Z", "TIME");
        Assert.EndsWith(
            """
            from revision 4 (written TIME) to revision 9 (written TIME)
            Points: r4 to r9

            changed  /a/config  (revision 6, TIME)
                - 2: port: 1
                + 2: port: 2
            deleted  /a/gone  (revision 5, TIME)
                - bye
            created  /a/new\n  (revision 8, TIME)
                lease 0000000000000007
                + \x1b[2J

            1 created, 1 changed, 1 deleted, 1 equal.

            """,
            text,
            StringComparison.Ordinal);
        foreach (string format in new[] { "simple", "json" })
            Assert.DoesNotMatch("bye|value", (await stage.RunAsync($"diff /a/ --from 4 --keys-only -w {format}")).Says(0, "changed").Out);
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_deleted_prefix_comes_back_by_a_time()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.FillAsync(3);
        DateTimeOffset then = DateTimeOffset.UtcNow.AddSeconds(2);
        await Eventually.TrueAsync("that second has passed", () => DateTimeOffset.UtcNow > then.AddSeconds(1));
        await stage.DeleteAsync("/a/");
        (await stage.RunAsync($"diff /a/ --from @{then.ToUnixTimeSeconds()}")).Says(0, "3 deleted");
        (await stage.RunAsync($"rollback /a/ --to @{then.ToUnixTimeSeconds()} --yes")).Says(0, "to revision 4 (written ", "Created 3,");
        (await stage.RunAsync("rollback /a/ --to 1h --yes")).Says(1, "'1h': ", "The member has no archive");
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task Each_key_of_a_mass_deletion_tells_when_it_was()
    {
        await using Stage stage = await Stage.StartAsync(static options => options with { MaxTransactionOperations = 1_000 });
        foreach (int[] numbers in Enumerable.Range(0, 51_000).Chunk(1_000))
            await stage.Client.Kv.Txn().Then([.. numbers.Select(static number => Operation.Put($"/a/{number}", ""))]).CommitAsync();
        long past = await stage.PutAsync("/b/", "");
        await Task.WhenAll(stage.PutAsync("/b/", ""), stage.PutAsync("/b/", ""));
        long deleted = await stage.DeleteAsync("/a/");
        await Task.WhenAll(stage.PutAsync("/b/", ""), stage.PutAsync("/b/", ""));
        (await stage.RunAsync($"diff /a/ --from {past} --keys-only")).Says(0, $"deleted  /a/0  (revision {deleted}, ", $"deleted  /a/9999  (revision {deleted}, ", "51,000 deleted");
    }

    [Theory]
    [InlineData("a\nb\nc\nd", "a\nc\nx\nd", "- 2: b|+ 3: x")]
    [InlineData("a", "a\n", "+ 2: ")]
    [InlineData("a\r\n", "a\n", @"- a\r|+ a")]
    [InlineData("", "a", "- |+ a")]
    [InlineData("a\0", "a", "binary, 2 B -> 1 B")]
    public void Text_is_compared_by_lines(string before, string after, string lines) => Assert.Equal(lines.Split('|'), Lines(before, after));

    [Fact]
    public void A_long_line_is_shown_where_it_differs()
    {
        string filler = new('x', 500);
        Assert.Collection(Lines($"{filler}old{filler}", $"{filler}new{filler}"), static line => Assert.Matches(@"^- \.{3}x{40}oldx+\.{3}$", line), static line => Assert.Contains("xnewx", line));
    }

    [Fact]
    public void Very_many_lines_are_cut_short() =>
        Assert.Equal("... and 199,800 more lines: 99,900 old, 99,900 new", Lines(string.Join('\n', Enumerable.Range(0, 100_000)), string.Join('\n', Enumerable.Range(100_000, 100_000)))[200]);

    private static string[] Lines(string before, string after) => [.. ValueDifference.Lines(ByteString.Empty, ByteString.CopyFromUtf8(before), ByteString.CopyFromUtf8(after), false)];
}
