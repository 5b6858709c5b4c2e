using System.Text;
using Google.Protobuf;
using Tenet.Ctl.Changes;
using Tenet.Undo.Values;

namespace Tenet.Ctl.Tests.Values;

public sealed class TextDifferenceTests
{
    [Theory]
    [InlineData("a", "a  ", @"- a|+ a \x20")]
    [InlineData("a\tb", @"a\tb", @"- a\tb|+ a\\tb")]
    [InlineData("a ", @"a\x20", @"- a\x20|+ a\\x20")]
    [InlineData(@"c:\a", @"c:\b", @"- c:\a|+ c:\b")]
    [InlineData("a b", "a\u00a0\u202e\u009bb", @"- a b|+ a\u00a0\u202e\u009bb")]
    [InlineData(null, "a\r\nb\n", @"+ a\r|+ b")]
    public void What_has_no_shape_is_spelled_out(string? before, string after, string lines) => Assert.Equal(lines.Split('|'), Lines(before, after));

    [Fact]
    public void A_long_line_loses_only_what_is_equal()
    {
        (string pad, string kept) = (new('x', 100_000), new('x', 40));
        Assert.Equal([$"- 1{kept}...{kept}prod", $"+ 2{kept}...{kept}staging"], Lines($"1{pad}prod", $"2{pad}staging"));
    }

    [Fact]
    public void Changes_far_apart_are_found_among_many_lines()
    {
        string middle = string.Join('\n', Enumerable.Range(0, 20_000));
        Assert.Equal(["- 1: first", "+ 20001: last"], Lines($"first\n{middle}", $"{middle}\nlast"));
    }

    [Fact]
    public void A_huge_difference_is_cut_on_both_sides_and_says_so()
    {
        string[] lines = Lines(string.Concat(Enumerable.Repeat("a\n", 150)), string.Concat(Enumerable.Repeat("b\n", 120)));
        Assert.Equal(["- 100: a", "+ 1: b", "+ 100: b", "... and 70 more lines: 50 old, 20 new"], [lines[99], lines[100], .. lines[199..]]);
        Assert.Equal(
            [$"- {new string('a', 4_000)}... (cut after 4,000 characters)", $"+ {new string('b', 4_000)}... (cut after 4,000 characters)"],
            Lines(new string('a', 9_000), new string('b', 9_000)));
    }

    [Fact]
    public void Every_changed_character_is_visible()
    {
        string[] shared = ["x", "x", "y", " ", "\"", "\e", "\r", "\U0001F600", new('x', 90), "{\"name\":\"web\"},"];
        for (int seed = 0; seed < 200; seed++)
        {
            // Each change is an ideograph that occurs once. Some of them come with a line feed, which shifts the lines.
            Random random = new(seed);
            StringBuilder[] sides = [new(), new()];
            List<(char Sign, string Text)> changes = [];
            for (int i = random.Next(1, 25); i > 0; i--)
            {
                string equal = string.Concat(random.GetItems(shared, random.Next(12))) + (random.Next(5) == 0 ? "\n" : "");
                Array.ForEach(sides, text => text.Append(equal));
                int side = random.Next(2);
                changes.Add(("-+"[side], char.ConvertFromUtf32((random.Next(2) == 0 ? 0x4e00 : 0x20000) + i)));
                sides[side].Append(changes[^1].Text).Append('\n', random.Next(10) / 9);
            }

            string[] lines = Lines(sides[0].ToString(), sides[1].ToString());
            Assert.True(changes.All(change => lines.Any(line => line[0] == change.Sign && line.Contains(change.Text, StringComparison.Ordinal))), $"seed {seed}");
            Assert.False(string.Concat(lines).Any(static one => char.IsControl(one) || one == '\ufffd'), $"seed {seed}");
        }
    }

    [Fact]
    public void The_hunks_turn_the_old_text_into_the_new_one()
    {
        Random random = new(1);
        for (int i = 0; i < 3_000; i++)
        {
            (string text, string fresh) = (random.GetString("abc", random.Next(20)), random.GetString("abc", random.Next(20)));
            foreach (Hunk hunk in Enumerable.Reverse(Alignment.Hunks<char>(text, fresh)))
                text = text[..hunk.OldStart] + fresh[hunk.NewStart..hunk.NewEnd] + text[hunk.OldEnd..];
            Assert.Equal(fresh, text);
        }
    }

    private static string[] Lines(string? before, string after) =>
        [.. ValueDifference.Lines(ByteString.Empty, before is null ? null : ByteString.CopyFromUtf8(before), ByteString.CopyFromUtf8(after), showsSecrets: false)];
}
