using System.Text;
using Tenet.Foundation.Randomness;
using Tenet.KeyFiles;
using Tenet.TestSupport.Mutation;

namespace Tenet.Fuzz.Targets;

/// <summary>Files of keys: an export of any bytes is read back exactly, and a damaged file is read or refused with its line.</summary>
internal sealed class KeyFileTarget : FuzzTarget
{
    private static readonly KeyFileLimits Limits = new(4 << 20, 50_000, "");

    private static readonly string[] Tokens =
    [
        "a", "/app/", "two words", " ", "  ", "\n", "\n", "\n  ", "\r", "\t", "#", " #", ":", ": ", "- ", "? ", "\"", "'", "\\", "{", "}", "[", "]", ",", "|", "|+2\n", ">-\n",
        "&a ", "*a ", "!", "!!binary ", "!!str ", "!<", "%", "%YAML 1.2\n", "---", "\n---\n", "\n...\n", "<<", "null", "1.10", "base64:", "base64:/w==", "header", "kvs", "count",
        "\\ud83d", "\\UFFFFFFFF", "//", "/*", "\0", "\u007f", "\u0085", "\u00a0", "\u00fc", "\u2028", "\ufeff", "\uffff", "\U0001F400",
        "${A}", "${", "$", "=", "<<: *a\n",
    ];

    private static readonly string[] Starts = ["a: ", "a: &a\n  b: [1, {c: d}]\ne:\n  <<: *a\n  f: *a\n", "A=1\nB=\"${A}\"\nC=${B}x\n"];

    public override string Summary => "exports of any bytes in JSON and YAML, whole and damaged";

    public override int CasesInTests => 4000;

    public override void Run(SeededRandom random)
    {
        (byte[] Key, byte[] Value)[] pairs =
        [
            .. Enumerable.Range(0, random.Next(5))
                .Select(_ => (Key: Bytes(random), Bytes(random)))
                .Where(static pair => pair.Key.Length > 0)
                .DistinctBy(static pair => Convert.ToHexString(pair.Key)),
        ];
        using MemoryStream stream = new();
        using (KeyFileWriter writer = new(stream, random.Chance(0.3) ? KeyFileFormat.Json : KeyFileFormat.Yaml))
        {
            Array.ForEach(pairs, pair => writer.Write(pair.Key, pair.Value));
            writer.Complete();
        }

        byte[] file = stream.ToArray();
        string name = random.Chance(0.5) ? "keys.yaml" : "";
        IEnumerable<string>? back = Read(file, name)?.Entries.Select(static entry => Show(entry.Key, entry.Value));
        if (back?.SequenceEqual(pairs.Select(static pair => Show(pair.Key, pair.Value))) != true)
            throw FuzzFailedException.Of("the export is not read back as it was written", file);
        Read(random.Chance(0.2) ? ByteMutator.Damage(random, file) : Damage(random, file), name);
    }

    private static string Show(byte[] key, byte[] value) => $"{Convert.ToHexString(key)}={Convert.ToHexString(value)}";

    private static string Token(SeededRandom random) => string.Concat(Enumerable.Repeat(Tokens[random.Next(Tokens.Length)], random.Chance(0.02) ? random.Next(1500) : 1));

    private static byte[] Bytes(SeededRandom random) => random.Chance(0.15)
        ? [.. Enumerable.Range(0, random.Next(70)).Select(_ => (byte)random.Next(256))]
        : Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(0, random.Next(6)).Select(_ => Token(random))));

    private static byte[] Damage(SeededRandom random, byte[] file)
    {
        string text = random.Chance(0.4) ? Starts[random.Next(Starts.Length)] : Encoding.UTF8.GetString(file);
        for (int times = 1 + random.Next(6); times > 0; times--)
            text = text.Insert(random.Next(text.Length + 1), Token(random));
        return Encoding.UTF8.GetBytes(text);
    }

    /// <summary>Null if the file is refused.</summary>
    private static KeyFile? Read(byte[] file, string name)
    {
        try
        {
            return KeyFileReader.Read(file, name, Limits);
        }
        catch (KeyFileException refusal) when (refusal.Message.StartsWith("line ", StringComparison.Ordinal))
        {
            return null;
        }
        catch (Exception failure)
        {
            throw FuzzFailedException.Of("a file of keys", file, failure);
        }
    }
}
