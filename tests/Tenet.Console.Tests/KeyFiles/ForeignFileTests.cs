using System.Text;
using Tenet.Foundation.Randomness;
using Tenet.KeyFiles;

namespace Tenet.WebConsole.Tests.KeyFiles;

/// <summary>appsettings.json, .env files and Consul's export.</summary>
public sealed class ForeignFileTests
{
    private const string Env = """
        # database
        HOST=db # see: the wiki
        export PORT=5432

          TITLE = My shop
        EMPTY=
        LATER= # set by ops
        URL=postgres://db/app?a=b&c=5$
        APP_KEY="base64:/w=="
        PASSWORD='p$a#s\s"' # quoted
        PEM="one
        # two\n\"3\"\\"
        Json__Value={"a": 1}
        """;

    private const string WithNames = """
        APP_NAME="My shop"
        APP_KEY=
        PASSWORD='${APP_NAME}'
        # HOST=db
        MAIL_FROM_NAME="${APP_NAME}"
        TITLE=${MAIL_FROM_NAME}${APP_KEY}: 5$ # comment
        export URL="db://${PASSWORD}\n"
        """;

    private const string Consul = """
        [
          {"key": "shop/", "flags": 0, "value": ""},
          {"key": "shop/port", "flags": 18446744073709551615, "value": "ODA4MA=="},
          {"key": "shop/none", "flags": 0, "value": null},
          {"key": "shop/full/", "flags": 0, "value": "AA=="}
        ]
        """;

    private const string Settings = """
        { // shop
          "A": {"B:C": 1.10, "text": "base64:/w==", "None": null},
          "List": [true, {}, [],],
        }
        """;

    [Theory]
    [InlineData(".env")]
    [InlineData("deploy/.env.production")]
    [InlineData("app.env")]
    [InlineData("-")]
    public void An_env_file_is_read_under_any_name_and_from_any_editor(string name)
    {
        const string Expected = "HOST→db|PORT→5432|TITLE→My shop|EMPTY→|LATER→|URL→postgres://db/app?a=b&c=5$|APP_KEY→base64:/w==|PASSWORD→p$a#s\\s\""
            + "|PEM→one\n# two\n\"3\"\\|Json__Value→{\"a\": 1}";
        KeyFile file = Read("\ufeff" + Env.ReplaceLineEndings("\r\n"), name);
        Assert.Equal((Expected, Expected), (Shown(file), Shown(Read(Env, name))));
        Assert.Equal(13, file.Entries[^1].Line);
        Assert.StartsWith("The file is read as a .env file.", file.Notes[0]);
    }

    [Theory]
    [InlineData(Consul, "-", "shop/port→8080|shop/none→|shop/full/→\0", "consul kv export.*Folders.*1, the first in line 2.*flags.*1, the first in line 3")]
    [InlineData(WithNames, "-", "APP_NAME→My shop|APP_KEY→|PASSWORD→${APP_NAME}|MAIL_FROM_NAME→My shop|TITLE→My shop: 5$|URL→db://${APP_NAME}\n", "is replaced.*4, the first in line 5")]
    [InlineData("[]", "consul.json", "", "consul kv export")]
    [InlineData(Settings, "-", "A/B/C→1.10|A/text→base64:/w==|List/0→True|List/2→", "as .NET reads.*colon.*True.*Nulls.*1, the first in line 2.*Empty sections.*1, the first in line 3")]
    [InlineData("""{"A": 1, "B": null}""", "appsettings.Development.json", "A→1", "as .NET reads")]
    [InlineData("""{"A:B": true, "a:b": {"base64": "AA=="}}""", "appsettings.json", "A:B→true|a:b→\0", "plain mapping")]
    [InlineData("A: b=c", ".env", "A→b=c", "^$")]
    [InlineData("A=b: c", ".env.yaml", "A=b→c", "^$")]
    [InlineData("A=b: c", "-", "A=b→c", "read as YAML")]
    [InlineData("A=b: c", ".env", "A→b: c", "read as a .env file")]
    [InlineData("A=1\nB=b: c", "-", "A→1|B→b: c", "read as a .env file")]
    public void The_notes_say_how_a_file_was_read(string text, string name, string expected, string notes)
    {
        KeyFile file = Read(text, name);
        Assert.Equal(expected, Shown(file));
        Assert.Matches(notes, string.Join(' ', file.Notes));
    }

    [Theory]
    [InlineData("A=1\nB=${hunter2}", "No earlier line defines")]
    [InlineData("A=1\nB=${PATH}", "No earlier line defines")]
    [InlineData("A=1\nB=${B}", "No earlier line defines")]
    [InlineData("A=1\nB=${C}\nC=3", "No earlier line defines")]
    [InlineData("A=1\nB=${A:-hunter2}", "Programs agree only on a plain")]
    [InlineData("A=1\nB=${A", "Programs agree only on a plain")]
    [InlineData("A=1\nB=$A", "Some programs replace")]
    [InlineData("A=1\nB=$${A}", "Some programs replace")]
    [InlineData("A=\"1\n$hunter2\"", "Some programs replace")]
    [InlineData("A=1\nB=`hunter2`", "Some programs replace")]
    [InlineData("A=1\nB=hunter2#3", "This # begins")]
    [InlineData("A=1\nB= #hunter2", "This # begins")]
    [InlineData("A=1\nB=hunter2\\\nC=3", "A backslash without quotes")]
    [InlineData("A=1\nB=\"C:\\hunter2\"", "Programs read this backslash")]
    [InlineData("A=1\nB='hunter2\\'s'", "\\' ends the value")]
    [InlineData("A=1\nexport B=hunter2 C=3", "A shell would split")]
    [InlineData("A=1\nB=\"hunter2\nC=3", "The quote that opens")]
    [InlineData("A=1\nB='hunter2\nC='3'", "Text follows the quote that closes this value in line 3")]
    [InlineData("A=1\nhunter2", "This line is not NAME=value")]
    [InlineData("A=1\nA=hunter2", "The key \"A\" is also in line 1")]
    [InlineData("A=b: c\nB=hunter2:", "This is not a new key with a value. The file is read as YAML")]
    [InlineData("{\"A\": {\"B\": 1},\n\"a:b\": \"hunter2\"}", "The setting \"a/b\" is also in line 1")]
    [InlineData("{\"A\": {\n\"text/html\": \"hunter2\"}}", "The name \"text/html\" has a /")]
    [InlineData("{\"A\": {\n\"\": \"hunter2\"}}", "The name \"\" is empty")]
    [InlineData("{\"A\": {\n\"B\": hunter2}}", "This is not valid JSON")]
    [InlineData("{\"A\": [1]}\n{}", "A second document")]
    [InlineData("{\"logo\": {\"base64\": \"AA==\"},\n\"A\": [1]}", "The value of \"A\" is a mapping or a list")]
    [InlineData("[\n{\"key\": \"a\", \"value\": \"hunter22\"}]", "The file must be one mapping")]
    [InlineData("[{\"key\": \"a\", \"flags\": 0,\n\"value\": \"hunter2\"}]", "In the output of")]
    [InlineData("[{\"key\": \"a\", \"flags\": 0,\n\"value\": 8080}]", "In the output of")]
    [InlineData("[{\"key\":\"a\",\"flags\":0,\"value\":\"\"},\n{\"key\":\"b\",\"flags\":0,\"value\":\"\",\"namespace\":\"x\"}]", "This entry is from another namespace")]
    public void What_is_ambiguous_is_refused_with_its_line_and_without_its_value(string text, string cause)
    {
        string message = Assert.Throws<KeyFileException>(() => Read(text, "-")).Message;
        Assert.StartsWith($"line 2: {cause}", message);
        Assert.DoesNotContain("hunter2", message);
    }

    [Fact]
    public void Names_that_double_a_value_in_each_line_are_bounded()
    {
        string text = "A0=x\n" + string.Concat(Enumerable.Range(1, 60).Select(static i => $"A{i}=${{A{i - 1}}}${{A{i - 1}}}\n"));
        Assert.Matches("^line 20: .* larger than 1 MiB", Assert.Throws<KeyFileException>(() => Read(text, ".env")).Message);
        KeyFileException refusal = Assert.Throws<KeyFileException>(() => KeyFileReader.Read(Encoding.UTF8.GetBytes(text), ".env", new(512 << 20, 1000, "")));
        Assert.StartsWith("line 25: Replacing ${NAME} adds more than 16 MiB", refusal.Message);
    }

    [Fact]
    public void Depth_and_joined_names_are_bounded()
    {
        string nulls = string.Join(',', Enumerable.Repeat("null", 900));
        Assert.Contains("joined names written out", Assert.Throws<KeyFileException>(() => Read($"{{\"{new string('n', 10_000)}\": [{nulls}]}}", "-")).Message);
        Assert.Contains("more than 1,000 keys", Assert.Throws<KeyFileException>(() => Read($"{{\"n\": [{nulls},{nulls}]}}", "-")).Message);
        Assert.Contains("depth", Assert.Throws<KeyFileException>(() => Read("{\"n\": " + new string('[', 100_000), "-")).Message);
    }

    [Theory]
    [InlineData(Env)]
    [InlineData(WithNames)]
    [InlineData(NestedYamlTests.Settings)]
    [InlineData(Consul)]
    [InlineData(Settings)]
    public void A_damaged_file_is_read_or_refused_with_a_line(string text)
    {
        SeededRandom random = new(1);
        for (int at = 0; at < text.Length; at++)
        {
            foreach (string damaged in (string[])[text[..at], text.Remove(at, 1), text.Insert(at, text[random.Next(text.Length)].ToString())])
            {
                Exception? failure = Record.Exception(() => Read(damaged, "-"));
                Assert.True(failure is null or KeyFileException { Line: > 0 }, $"{damaged}\n{failure?.Message}");
            }
        }
    }

    private static KeyFile Read(string text, string name) => KeyFileReader.Read(Encoding.UTF8.GetBytes(text), name, KeyFileFormatTests.Limits);

    private static string Shown(KeyFile file) => string.Join('|', file.Entries.Select(static entry => $"{Encoding.UTF8.GetString(entry.Key)}→{Encoding.UTF8.GetString(entry.Value)}"));
}
