using System.Text;
using Tenet.KeyFiles;

namespace Tenet.WebConsole.Tests.KeyFiles;

/// <summary>Files as people write them.</summary>
public sealed class KeyFileReaderTests
{
    /// <summary>32 bytes that are no text.</summary>
    private const string Secret = "base64:yMnKy8zNzs/Q0dLT1NXW19jZ2tvc3d7f4OHi4+Tl5uc=";

    [Theory]
    [InlineData("# settings\n---\na: one # first\n\nb: 'it''s'\nc: x#y\n...\n", "a=one|b=it's|c=x#y")]
    [InlineData("a: 1.10\nb: 0755\nc: yes\nd: 1e3\ne: 2026-01-02\n007: 12:30", "a=1.10|b=0755|c=yes|d=1e3|e=2026-01-02|007=12:30")]
    [InlineData("{\"port\": 8080, \"rate\": 1.50, \"on\": true, \"id\": 12345678901234567890123}", "port=8080|rate=1.50|on=true|id=12345678901234567890123")]
    [InlineData("// settings\n{\n\t\"a\": 1 // one\n\t, /* two */ \"b\"\n:\"\\ud83d\\udc00\\/\",\n}", "a=1|b=\U0001F400/")]
    [InlineData("{a: 1, b: two words}", "a=1|b=two words")]
    [InlineData("a: |+\n  # text\n\nb: >-\n  one\n  two\nc: \"\"\nd: !!str null", "a=# text\n\n|b=one two|c=|d=null")]
    [InlineData("a: &host db.local\nb: *host\n---\n", "a=db.local|b=db.local")]
    [InlineData("header: x\nkvs: y\ncount: 1", "header=x|kvs=y|count=1")]
    [InlineData("{\"header\": {\"base64\": \"AA==\"}}", "header=\0")]
    [InlineData("{\"count\":2,\"header\":{\"revision\":\"3\"},\"kvs\":[{\"key\":\"YQ==\",\"mod_revision\":\"2\"},{\"key\":\"Yg==\",\"value\":\"Yw==\",\"version\":1}]}", "a=|b=c")]
    [InlineData("{\"header\":{\"cluster_id\":1,\"revision\":3}}", "")]
    public void A_file_gives_what_it_means(string file, string expected) => Assert.Equal(expected, Shown(Read(file)));

    [Theory]
    [InlineData("/db/user: app\n/db/password: # set by ops\n", "line 2: The key \"/db/password\" has no value.")]
    [InlineData("a: 1\nb: ~", "line 2: The key \"b\" has no value.")]
    [InlineData("a: !hunter2", "line 1: The key \"a\" has no value.")]
    [InlineData("a: *hunter2", "line 1: This alias names no earlier text.")]
    [InlineData("a: !vault hunter2", "line 1: This tag is not supported.")]
    [InlineData("{\r\"a\": 1,\r\"b\": null}", "line 3: The key \"b\" has no value.")]
    [InlineData("a: 1\nb: 2\n\"\\x61\": 3", "line 3: The key \"a\" is also in line 1.")]
    [InlineData("{\"\\u001b\": 1,\n\"\\u001b\": 1}", "line 2: The key \"\\u001b\" is also in line 1.")]
    [InlineData("/a: 1\ndb:\n  host: x", "line 2: The value of \"db\" is a mapping or a list.")]
    [InlineData("{\"/a\": [1]}", "line 1: The value of \"/a\" is a mapping or a list.")]
    [InlineData("{\"/title\": {\"text\": \"Hello\"}}", "line 1: The value of \"/title\" is a mapping or a list.")]
    [InlineData("a: 1\n---\nb: 2", "line 3: A second document begins here.")]
    [InlineData("{\"a\": 1}\n{\"b\": 2}", "line 2: A second document begins here.")]
    [InlineData("A 1\nB 2", "line 1: The file must be one mapping")]
    [InlineData("[{\"key\": \"a\", \"value\": \"b\"}]", "line 1: The file must be one mapping")]
    [InlineData("# nothing\n", "line 1: The file is empty")]
    [InlineData("\"\": 1", "line 1: The key is empty.")]
    [InlineData("a: 1\n\ufeffb: 2", "line 2: The key begins with the invisible character U+FEFF.")]
    [InlineData("a: 1\nb: x\0y", "line 2: A control character is not allowed here.")]
    [InlineData("a: 'x\u2028  y'", "line 1: U+2028 is a line break to some YAML tools only.")]
    [InlineData("a *: \"x: y\"", "line 1: A key or value with * and a colon needs quotes.")]
    [InlineData("a: 1\nb: \"C:\\Windows\"", "line 2: This is not valid YAML. While scanning a quoted scalar, found unknown escape character.")]
    [InlineData("a: 1\nb: one: two", "line 2: This is not valid YAML.")]
    [InlineData("a: !!binary hunter2!", "line 1: Bytes must be written in base64")]
    [InlineData("{\n\"a\": \"1\"\n\"b\": \"2\"}", "line 3: This is not valid JSON.")]
    [InlineData("{\n\"a\": true_hunter2, \"b\": tr\"hunter2\"}", "line 2: This is not valid JSON.")]
    [InlineData("{\n\"a\": nhunter2}", "line 2: This is not valid JSON. A text needs double quotes.")]
    [InlineData("{\n\"a\": \"1\"\n", "line 3: This is not valid JSON. The file ends too early.")]
    [InlineData("{\"a\": \"\\ud83d\"}", "line 1: An escape from \\ud800 to \\udfff is half of a character")]
    [InlineData("{\"header\":{\"revision\":3},\"kvs\":[{\"key\":\"YQ==\",\"version\":1}],\"count\":1}", "line 1: No key has a value, as in the output of \"get --keys-only\".")]
    [InlineData("kvs:\n- key: name\n  value: shop", "line 2: This entry has no revision")]
    public void A_file_whose_meaning_is_in_doubt_is_refused_with_line_and_cause_and_without_its_values(string file, string expected)
    {
        string message = Assert.Throws<KeyFileException>(() => Read(file)).Message;
        Assert.StartsWith(expected, message);
        Assert.DoesNotContain("hunter2", message);
    }

    [Fact]
    public void No_character_is_replaced()
    {
        Assert.StartsWith("line 2: The byte 0xFC is not UTF-8.", RefusalOf(Encoding.Latin1.GetBytes("a: 1\r\n/shop/city: Z\u00fcrich\r\n")).Message);
        Assert.StartsWith("line 2: The file begins as UTF-16, but is damaged", RefusalOf([.. Encoding.Unicode.GetBytes("a: 1\nb: 2"), 0x41]).Message);
        Assert.StartsWith("Line 1 has the character U+FFFD.", Assert.Single(Read("a: Z\ufffdrich").Notes));
    }

    [Fact]
    public void Only_a_file_named_as_YAML_may_begin_as_JSON_and_go_on_as_YAML()
    {
        Assert.Equal("a=b", Shown(Read("{\"a\": b} # flow", "keys.YML")));
        Assert.Throws<KeyFileException>(() => Read("{\"a\": b}", "keys.json"));
        Assert.Equal("a=b", Shown(Read("a: b", "keys.json")));
    }

    [Fact]
    public void A_secret_key_without_quotes_stays_text_and_marked_bytes_in_quotes_are_decoded()
    {
        KeyFile laravel = Read($"APP_KEY: {Secret}");
        Assert.Equal($"APP_KEY={Secret}", Shown(laravel));
        Assert.Contains("kept as written", Assert.Single(laravel.Notes));
        KeyFile export = Read($"\"/hash\": \"{Secret}\"\n/logo: \"base64:iVBORw==\"");
        Assert.Equal([32, 4], export.Entries.Select(static entry => entry.Value.Length));
        Assert.Contains("decoded to bytes", Assert.Single(export.Notes));
    }

    [Theory]
    [InlineData($"{{\n  \"APP_KEY\": \"{Secret}\"\n}}\n", 32)]
    [InlineData($"APP_KEY: \"{Secret}\"\n/logo: \"base64:iVBORw==\"", 32)]
    [InlineData("/logo: base64:iVBORw==", 4)]
    [InlineData("\"/greeting\": \"base64:aGVsbG8=\"", 5)]
    public void A_marked_value_that_may_be_either_needs_a_choice(string file, int decodedLength)
    {
        Assert.Equal(KeyFileProblem.MarkInDoubt, Assert.Throws<KeyFileException>(() => Read(file)).Problem);
        Assert.StartsWith("base64:", Encoding.UTF8.GetString(Read(file, meaning: MarkMeaning.Text).Entries[0].Value));
        Assert.Equal(decodedLength, Read(file, meaning: MarkMeaning.Bytes).Entries[0].Value.Length);
    }

    [Fact]
    public void An_answer_of_get_says_that_it_is_partial_and_had_leases()
    {
        KeyFile file = Read("""{"header":{"revision":3},"kvs":[{"key":"YQ==","version":1,"value":"YQ==","lease":7587890}],"more":true,"count":9}""");
        Assert.Collection(file.Notes, static note => Assert.Contains("only the first keys", note), static note => Assert.Contains("had leases (1)", note));
    }

    [Fact]
    public void Size_number_of_keys_and_aliases_are_bounded()
    {
        string Lines(int count, string value) => string.Concat(Enumerable.Range(0, count).Select(i => $"k{i}: {value}\n"));
        Assert.Equal(1000, Read(Lines(1000, "v")).Entries.Count);
        Assert.Equal("The file has more than 1,000 keys. Split it.", Assert.Throws<KeyFileException>(() => Read(Lines(1001, "v"))).Message);
        Assert.Equal("The file is larger than 1 MiB. Split it.", RefusalOf(new byte[(1 << 20) + 1]).Message);
        Assert.StartsWith("line 11: With aliases", Assert.Throws<KeyFileException>(() => Read($"a: &a {new string('x', 100_000)}\n{Lines(900, "*a")}")).Message);
        Assert.StartsWith("line 1: The depth of sections and lists is more than 64.", Assert.Throws<KeyFileException>(() => Read("a: " + new string('[', 1_000_000))).Message);
    }

    [Theory]
    [InlineData("a: &a LONG\n", "k#: *a\n", "")]
    [InlineData("a: &a LONG\nb:\n", "- *a\n", "")]
    [InlineData("? LONG\n:\n", "  k#: 1\n", "")]
    [InlineData("{\"LONG\": [", "null,", "1]}")]
    public void A_small_file_that_expands_beyond_the_limit_is_refused_before_it_takes_the_memory(string start, string repeated, string end)
    {
        IEnumerable<string> middle = Enumerable.Range(0, 30_000).Select(i => repeated.Replace("#", $"{i}", StringComparison.Ordinal));
        byte[] file = Encoding.UTF8.GetBytes(start.Replace("LONG", new string('x', 100_000), StringComparison.Ordinal) + string.Concat(middle) + end);
        long before = GC.GetAllocatedBytesForCurrentThread();

        KeyFileException refusal = Assert.Throws<KeyFileException>(() => KeyFileReader.Read(file, "", new(512 << 20, 5_000_000, "")));

        Assert.Contains("larger than 512 MiB", refusal.Message);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 64 << 20);
    }

    private static KeyFile Read(string file, string name = "", MarkMeaning meaning = MarkMeaning.Unknown) =>
        KeyFileReader.Read(Encoding.UTF8.GetBytes(file), name, KeyFileFormatTests.Limits, meaning);

    private static KeyFileException RefusalOf(byte[] file) => Assert.Throws<KeyFileException>(() => KeyFileReader.Read(file, "", KeyFileFormatTests.Limits));

    private static string Shown(KeyFile file) => string.Join('|', file.Entries.Select(static entry => $"{Encoding.UTF8.GetString(entry.Key)}={Encoding.UTF8.GetString(entry.Value)}"));
}
