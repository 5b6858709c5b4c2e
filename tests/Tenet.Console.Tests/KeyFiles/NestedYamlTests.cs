using System.Text;
using Tenet.KeyFiles;

namespace Tenet.WebConsole.Tests.KeyFiles;

public sealed class NestedYamlTests
{
    internal const string Settings = """
        # shop
        ---
        defaults: &defaults
          pool: 5 # connections
          tls: true
        db:
          <<: *defaults
          pool: 10
          "a:b": 1.10
          password: ~
        hosts:
        - one
        - {name: two, tags: []}
        motd: |
          Two
          lines

        """;

    private const string AsJson = """
        {
          "defaults": {"pool": 5, "tls": true},
          "db": {"pool": 10, "a:b": 1.10, "password": null, "tls": true},
          "hosts": ["one", {"name": "two", "tags": []}],
          "motd": "Two\nlines\n"
        }
        """;

    [Theory]
    [InlineData("application.yml")]
    [InlineData("-")]
    public void It_means_what_the_same_JSON_means_from_any_editor(string name)
    {
        const string Expected = "defaults/pool=5|defaults/tls=True|db/pool=10|db/a/b=1.10|db/tls=True|hosts/0=one|hosts/1/name=two|hosts/1/tags=|motd=Two\nlines\n";
        string fromWindows = "\ufeff" + Settings.ReplaceLineEndings("\r\n");

        Assert.Equal(Expected, Shown(Read(AsJson, name)));
        Assert.Equal(Expected, Shown(Read(Settings, name)));
        Assert.Equal(Expected, Shown(Read(fromWindows, name)));
        Assert.Equal(Expected, Shown(KeyFileReader.Read(Encoding.Unicode.GetBytes(fromWindows), name, KeyFileFormatTests.Limits)));
        Assert.Matches("nested YAML.*True.*Nulls.*1, the first in line 10", string.Join(' ', Read(fromWindows, name).Notes));
        Assert.Equal(Read(AsJson, name).Replaced, Read(Settings, name).Replaced);
        Assert.Equal(["db/password", "hosts"], Read(Settings, name).Replaced.Select(Encoding.UTF8.GetString));
    }

    [Theory]
    [InlineData("a: {b: no, c: 010, d: 1e3, e: 0x1F, f: 12:30, g: 2026-01-02, h: TRUE, on: .inf}", "a/b=no|a/c=010|a/d=1e3|a/e=0x1F|a/f=12:30|a/g=2026-01-02|a/h=TRUE|a/on=.inf")]
    [InlineData("a:\n  b: 'true'\n  c: \"~\"\n  d: !!str null\n  e: ''\n  f: !!int 7", "a/b=true|a/c=~|a/d=null|a/e=|a/f=7")]
    [InlineData("a:\n  url: ${HOST:db}/x\n  key: base64:/w==\n  x.y: 1", "a/url=${HOST:db}/x|a/key=base64:/w==|a/x.y=1")]
    [InlineData("a:\n  base64: AA==", "a/base64=AA==")]
    [InlineData("a: &a {x: 1}\nb: &b {x: 2, y: 2}\nc:\n  <<: [*a, *b]", "a/x=1|b/x=2|b/y=2|c/x=1|c/y=2")]
    [InlineData("a: &a {x: {p: 1}}\nb:\n  x: {q: 2}\n  <<: *a", "a/x/p=1|b/x/q=2")]
    [InlineData("a: &a [1]\nb: *a\nc: {\"<<\": 2}\n---\n", "a/0=1|b/0=1|c/<<=2")]
    public void Values_stay_as_written_and_aliases_are_resolved(string text, string expected) => Assert.Equal(expected, Shown(Read(text)));

    [Theory]
    [InlineData("a: {b: 1}\na: {c: hunter2}", "The name \"a\" is also in line 1")]
    [InlineData("a: {b: 1,\n  B: hunter2}", "The setting \"a/B\" is also in line 1")]
    [InlineData("a: {b: 1}\n--- {c: hunter2}", "A second document begins here")]
    [InlineData("a:\n  b: !hunter2", "This tag is not supported")]
    [InlineData("a:\n  b: !vault {c: hunter2}", "This tag is not supported")]
    [InlineData("a:\n  b: !!binary AA==", "A file with sections holds only text")]
    [InlineData("a:\n  b: &hunter2", "A text that begins with & or ! needs quotes")]
    [InlineData("a:\n  b: *hunter2", "This alias names no earlier value")]
    [InlineData("a: &a [1]\nb: &a [*a]", "This alias names no earlier value")]
    [InlineData("a:\n  <<: hunter2", "<< merges a mapping")]
    [InlineData("a:\n  b: {{ hunter2 }}", "A name in braces has no value")]
    [InlineData("a:\n  [b]: hunter2", "A name must be a text")]
    [InlineData("a:\n  b: {hunter2}", "A name in braces has no value")]
    [InlineData("a:\n  text/html: hunter2", "The name \"text/html\" has a /")]
    [InlineData("a:\n  \u00a0b: hunter2", "The key begins with the invisible character U+00A0")]
    [InlineData("a:\n  b: hunter2: c", "This is not valid YAML")]
    public void What_is_ambiguous_is_refused_with_its_line_and_without_its_value(string text, string cause)
    {
        string message = Assert.Throws<KeyFileException>(() => Read(text)).Message;
        Assert.StartsWith($"line 2: {cause}", message);
        Assert.DoesNotContain("hunter2", message);
    }

    [Fact]
    public void Depth_size_and_aliases_are_bounded()
    {
        static string Levels(int count, string value) => "a0: &a0 [x]\n" + string.Concat(Enumerable.Range(1, count).Select(i => $"a{i}: &a{i} {value.Replace("*", $"*a{i - 1}")}\n"));
        static string Refusal(string text) => Assert.Throws<KeyFileException>(() => Read(text)).Message;

        Assert.Single(Read($"a: {new string('[', 63)}{new string(']', 63)}").Entries);
        Assert.Contains("depth", Refusal($"a: {new string('[', 64)}{new string(']', 64)}"));
        Assert.StartsWith("line 65: The depth", Refusal(Levels(100, "[*]")));
        Assert.StartsWith("line 6: Aliases repeat more than 100,000 values", Refusal(Levels(9, "[*, *, *, *, *, *, *, *, *]")));
        Assert.Contains("more than 2,000 values and sections", Refusal($"a: [{string.Join(',', Enumerable.Repeat("[[1]]", 900))}]"));
        Assert.Contains("the keys and values are larger", Refusal($"a: &a {new string('x', 100_000)}\nb: [{string.Join(',', Enumerable.Repeat("*a", 900))}]"));
    }

    private static KeyFile Read(string text, string name = "a.yaml") => KeyFileReader.Read(Encoding.UTF8.GetBytes(text), name, KeyFileFormatTests.Limits);

    private static string Shown(KeyFile file) => string.Join('|', file.Entries.Select(static entry => $"{Encoding.UTF8.GetString(entry.Key)}={Encoding.UTF8.GetString(entry.Value)}"));
}
