using System.Text;
using Google.Protobuf;
using Tenet.Extensions.Configuration;
using Tenet.Foundation.Randomness;
using Tenet.KeyFiles;
using Tenet.Protocol.Values;
using Tenet.Proxy.Members;
using Tenet.TestSupport.Mutation;
using Tenet.Undo.Kubernetes;
using Tenet.WebConsole;

namespace Tenet.Fuzz.Parsers;

/// <summary>Whoever may write a key chooses its value, so any value can be shown and compared. The files are those that only an import reads.</summary>
internal sealed class ValueTarget : ParserTarget
{
    private const string Json = """{"Logging":{"Level":"a\tb","On":true},"Hosts":["a",{"Port":1}],"None":null}""";
    private const string Yaml = "base: &a\n  port: 1\n  hosts: [a, \"b\\tc\"]\nshop:\n  <<: *a\n  note: |\n    text\n  none: ~\n";

    private const string Secret = """
        {"apiVersion":"v1","kind":"Secret","metadata":{"name":"a","uid":"1","deletionTimestamp":"2027-01-01T00:00:00Z","managedFields":[{"f":1}]},"data":{"k":"dg=="}}
        """;

    private static readonly ByteString Key = ByteString.CopyFromUtf8("/registry/things/shop/a");

    private static readonly Lazy<KubernetesDecoder> Decoder = new(static () =>
    {
        using Stream table = typeof(ConsoleSite).Assembly.GetManifestResourceStream("kubernetes-fields.json")!;
        return new(new KubernetesSchema(table));
    });

    public override string Summary => "Kubernetes objects in protobuf, CBOR and JSON; settings in values; .env, appsettings and other imports";

    public override int CasesInTests => 600;

    protected override IEnumerable<Row> MakeRows()
    {
        byte[] time = [8, 100, 16, 1];
        byte[] metadata = Field(1, Field(1, "a"), Field(5, "1"), Field(9, time), Field(11, Field(1, "app"), Field(2, "shop")), Field(17, Field(7, Field(1, """{"f:a":{}}"""))));
        byte[] container = Field(2, Field(1, "c"), Field(8, Field(1, Field(1, "cpu"), Field(2, Field(1, "1m")))), Field(10, Field(1, Field(3, Field(1, [8, 0, 16, 80])))));
        byte[] cbor = [0xd9, 0xd9, 0xf7, 0xa2, 0x41, (byte)'a', 0x83, 0x19, 1, 0, 0xf6, 0xc1, 1, 0x48, .. "metadata"u8, 0xa1, 0x43, .. "uid"u8, 0x41, (byte)'1'];
        return
        [
            Compared("Pod", Envelope("Pod", metadata, Field(2, container)), DamageEnvelope),
            Compared("Secret", Envelope("Secret", metadata, Field(2, Field(1, "k"), Field(2, "v"))), DamageEnvelope),
            Compared("JSON object", Encoding.UTF8.GetBytes(Secret), TextMutator.Damage),
            Compared("CBOR object", cbor, ByteMutator.Damage),
            Compared("encrypted object", "k8s:enc:aescbc:v1:key1:abc"u8.ToArray(), TextMutator.Damage),
            Settings(TenetValueFormat.Json, Json),
            Settings(TenetValueFormat.Yaml, Yaml),
            Utf8("proxy's record", [Encoding.UTF8.GetString(ProxyRecord.Write("a.test:1", "a"))], static json => ProxyRecord.Read(json)),
            Import(".env", "# note\nexport A=1\nB=\"two\\n\nlines\" # note\nC='${A}'\nD=\n"),
            Import("appsettings.json", Json),
            Import("consul.json", """[{"key":"a/b","flags":0,"value":"dg=="},{"key":"a/","flags":1,"value":""}]"""),
            Import("range.json", """{"header":{"revision":5},"kvs":[{"key":"YQ==","mod_revision":5,"value":"dg==","lease":7}],"count":1}"""),
        ];
    }

    private static Row Compared(string name, byte[] sample, Func<SeededRandom, byte[], byte[]> damage) => new(name, [sample], value => Compare(sample, value)) { Damage = damage };

    private static bool Compare(byte[] before, byte[] value)
    {
        string[] Lines(byte[] old, bool showsSecrets) =>
            [.. ValueComparison.Of(Key, ByteString.CopyFrom(old), ByteString.CopyFrom(value), showsSecrets, Decoder).Lines.Select(static line => line.Shortened())];
        _ = (Lines(before, showsSecrets: false), Lines(before, showsSecrets: true), KubernetesObjects.IsTerminating(value));
        return Holds(Lines(value, showsSecrets: true) is [], "a value does not differ from itself") && KubernetesObjects.IsObject(Key.Span, value);
    }

    private static Row Settings(TenetValueFormat format, string sample) =>
        Text($"{format} settings", [sample], text => new ValueReader(new TenetConfigurationOptions { Format = format }).Read("shop", text)).Or<FormatException>();

    private static Row Import(string name, string sample) => Utf8(name, [sample], file =>
        Holds(KeyFileReader.Read(file, name, new KeyFileLimits(1 << 20, 1000, "")).Entries.All(static entry => entry.Key.Length > 0), "no key is empty")).Or<KeyFileException>();

    private static byte[] DamageEnvelope(SeededRandom random, byte[] value) => [.. value[..4], .. WireMutator.Damage(random, value[4..])];

    private static byte[] Envelope(string kind, params byte[][] fields) => [.. "k8s\0"u8, .. Field(1, Field(1, "v1"), Field(2, kind)), .. Field(2, fields)];

    private static byte[] Field(uint number, string text) => Field(number, Encoding.UTF8.GetBytes(text));

    private static byte[] Field(uint number, params byte[][] parts) =>
        [.. WireMutator.Varint(number << 3 | 2), .. WireMutator.Varint((ulong)parts.Sum(static part => part.Length)), .. parts.SelectMany(static part => part)];
}
