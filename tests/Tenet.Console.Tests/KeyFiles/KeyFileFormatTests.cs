using System.Text;
using System.Text.Json;
using Tenet.KeyFiles;

namespace Tenet.WebConsole.Tests.KeyFiles;

/// <summary>
/// Exports are kept for years, so the files in <c>Samples</c> never change. All have the same keys. They were written by the console's earlier export,
/// by today's, by PyYAML's <c>dump</c>, by Python's <c>json.dump</c> of the export, and by <c>etcdctl get -w json</c>.
/// </summary>
public sealed class KeyFileFormatTests
{
    internal static readonly KeyFileLimits Limits = new(1 << 20, 1000, "Split it.");

    private static readonly (byte[] Key, byte[] Value)[] Pairs =
    [
        Pair("/app/APP_KEY", "base64:" + Convert.ToBase64String([.. Enumerable.Range(200, 32).Select(static one => (byte)one)])),
        Pair("/app/city", "Z\u00fcrich \U0001F400"),
        Pair("/app/empty", ""),
        Pair("/app/hidden", "\ufeffa\u0085 b\u2028 c\u007f"),
        ("/app/logo"u8.ToArray(), [0x89, (byte)'P', (byte)'N', (byte)'G', 0]),
        Pair("/app/long", string.Concat(Enumerable.Repeat("many words ", 12))),
        Pair("/app/motd", "Two lines\n\n  # of text\n"),
        Pair("/app/null", "null"),
        Pair("/app/version", "1.10"),
        Pair("/app/windows", "a\r\nb\0"),
        Pair("/app/" + new string('x', 1100), "a long key"),
        Pair("a key: \"with\"\nlines", "it's \\ # no comment"),
        Pair("base64:/w==", "a key that looks marked"),
        ([0xFF, 0], "a key that is no text"u8.ToArray()),
    ];

    public static TheoryData<string> Samples => ["earlier.json", "earlier.yaml", "export.json", "export.yaml", "python.json", "etcdctl.json"];

    [Theory]
    [MemberData(nameof(Samples))]
    public void A_sample_gives_the_same_bytes_however_it_is_saved(string name)
    {
        string text = Encoding.UTF8.GetString(Sample(name));
        Encoding[] encodings = [Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32, new UTF32Encoding(bigEndian: true, byteOrderMark: true)];
        foreach (Encoding encoding in encodings)
        {
            foreach (string lineEnd in new[] { "\n", "\r\n", "\r" })
            {
                byte[] file = encoding.GetBytes(text.Replace("\n", lineEnd, StringComparison.Ordinal));
                AssertPairs(Pairs, KeyFileReader.Read(file, name, Limits));
                AssertPairs(Pairs, KeyFileReader.Read((byte[])[.. encoding.Preamble, .. file], "", Limits));
            }
        }
    }

    [Fact]
    public void What_PyYAML_writes_is_read_with_its_escapes_folded_lines_and_bytes() => AssertPairs(Pairs, KeyFileReader.Read(Sample("pyyaml.yaml"), "", Limits));

    [Theory]
    [InlineData("export.json")]
    [InlineData("export.yaml")]
    public void The_export_has_its_released_form(string name) =>
        Assert.Equal(Encoding.UTF8.GetString(Sample(name)), Encoding.UTF8.GetString(Written(Pairs, KeyFileReader.FormatOf(name)!.Value)));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Any_bytes_come_back_in_both_formats(int seed)
    {
        Random random = new(seed);
        byte[] alphabet = [.. "\n\n\n  \t\r#:-\"'\\|ab"u8];
        byte[] Bytes(int length) => random.Next(3) == 0 ? [.. Enumerable.Range(0, length).Select(_ => (byte)random.Next(256))] : random.GetItems(alphabet, length);
        (byte[] Key, byte[] Value)[] pairs =
            [.. Enumerable.Range(0, 1000).Select(_ => (Key: Bytes(random.Next(1, 200)), Bytes(random.Next(random.Next(2) == 0 ? 6 : 70)))).DistinctBy(static pair => Convert.ToHexString(pair.Key))];
        foreach (KeyFileFormat format in Enum.GetValues<KeyFileFormat>())
            AssertPairs(pairs, KeyFileReader.Read(Written(pairs, format), "", Limits));
        using JsonDocument json = JsonDocument.Parse(Written(pairs, KeyFileFormat.Json));
        Assert.Equal(pairs.Length, json.RootElement.GetPropertyCount());
    }

    [Fact]
    public void An_export_without_keys_is_valid_and_one_that_was_abandoned_is_not()
    {
        foreach (KeyFileFormat format in Enum.GetValues<KeyFileFormat>())
        {
            Assert.Empty(KeyFileReader.Read(Written([], format), "", Limits).Entries);
            using MemoryStream file = new();
            using (KeyFileWriter writer = new(file, format))
            {
                writer.Write("a"u8, "two\nlines"u8);
                writer.Abandon();
            }

            Assert.Throws<KeyFileException>(() => KeyFileReader.Read(file.ToArray(), "", Limits));
        }
    }

    private static byte[] Sample(string name) => File.ReadAllBytes(Path.Combine(SourceTree.Root, "tests", "Tenet.Console.Tests", "KeyFiles", "Samples", name));

    private static (byte[] Key, byte[] Value) Pair(string key, string value) => (Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));

    private static byte[] Written((byte[] Key, byte[] Value)[] pairs, KeyFileFormat format)
    {
        using MemoryStream file = new();
        using (KeyFileWriter writer = new(file, format))
        {
            Array.ForEach(pairs, pair => writer.Write(pair.Key, pair.Value));
            writer.Complete();
        }

        return file.ToArray();
    }

    private static void AssertPairs((byte[] Key, byte[] Value)[] expected, KeyFile file) => Assert.Equal(
        expected.Select(static pair => (Convert.ToHexString(pair.Key), Convert.ToHexString(pair.Value))),
        file.Entries.Select(static entry => (Convert.ToHexString(entry.Key), Convert.ToHexString(entry.Value))));
}
