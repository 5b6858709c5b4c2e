using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Tenet.Ctl.Changes;
using Tenet.Protocol.Values;
using Tenet.Undo.Kubernetes;

namespace Tenet.Ctl.Tests.Values;

/// <summary>Bytes are written here as Latin-1 strings.</summary>
public sealed class KubernetesValueTests
{
    private const string Cbor = "\u00d9\u00d9\u00f7\u00a2Dspec\u0082\u0019\u0001\0\u00a1AaAbHmetadata";

    private static readonly string Samples = Path.Combine(SourceTree.Root, "tests/Tenet.Console.Tests/Kubernetes");

    public static TheoryData<string> SecretCaseNames => [.. SecretCases.Select(static one => one.Key)];

    private static JsonObject SecretCases => JsonNode.Parse(Sample("secret-cases.json"))!.AsObject();

    [Theory]
    [InlineData("shop", true, "namespaces/shop pods/shop/a events/shop/a.1 services/specs/shop/a services/endpoints/shop/a example.com/backups/shop/a example.com/services/shop/a")]
    [InlineData("shop", false, "namespaces/shop2 pods/shop2/a pods/x/shop minions/shop pods/shop/ shop/x/a example.com/shop/a example.com/shop/x/a example.com/namespaces/shop /shop/a shop")]
    [InlineData("specs", false, "services/specs/shop/a services/specs/a")]
    [InlineData("apiservices", false, "apiregistration.k8s.io/apiservices/v1.apps")]
    [InlineData("", false, "minions/a namespaces/")]
    public void A_key_tells_its_namespace(string name, bool isIn, string keys) =>
        Assert.All(keys.Split(' '), key => Assert.Equal(isIn, KubernetesKeys.IsInNamespace(Bytes(key), name)));

    [Fact]
    public void Only_what_an_API_server_stored_is_an_object()
    {
        string[] stored = [Sample("Backup-nightly.pb"), Sample("Pod-probe.pb"), "k8s:enc:aescbc:v1:a:x", Cbor + "\u00a1CuidA1"];
        string[] others = [Sample("Backup-nightly.json"), Sample("Deployment-web.yaml"), """{"apiVersion":"v1","kind":"Pod","metadata":{"name":"nightly"}}""", Cbor, "{", ""];
        Assert.Equal(stored, stored.Concat(others).Where(static value => KubernetesObjects.IsObject("/root/example.com/backups/shop/nightly"u8, Bytes(value))));
        Assert.False(KubernetesObjects.IsObject("/copies/nightly.json"u8, Bytes(stored[0])));
    }

    [Theory]
    [InlineData(true, "k8s\0\u0012\u0006\n\u0004J\u0002\b\u0001")]
    [InlineData(false, "k8s\0\u0012\u0006\n\u0004B\u0002\b\u0001")]
    [InlineData(true, """{"metadata":{"deletionTimestamp":"2026-01-01T00:00:00Z"}}""")]
    [InlineData(false, """{"spec":{"metadata":{"deletionTimestamp":"x"}},"metadata":{"deletionTimestamp":null}}""")]
    [InlineData(true, Cbor + "\u00a1QdeletionTimestampAx")]
    [InlineData(false, Cbor + "\u00a1QdeletionTimestamp\u00f6")]
    public void An_object_with_a_deletion_time_is_terminating(bool expected, string value) => Assert.Equal(expected, KubernetesObjects.IsTerminating(Bytes(value)));

    [Fact]
    public void The_samples_of_the_console_read_as_the_API_server_reads_them() => KubernetesPairs.AssertEqual(Samples);

    [Fact]
    public void A_changed_field_is_shown_with_its_path() => Assert.Equal(
        ["- spec.template.spec.containers[0:web].image: nginx:1.27", "+ spec.template.spec.containers[0:web].image: nginx:1.28"],
        Edited("Deployment-web.pb", "\nnginx:1.27", "\nnginx:1.28"));

    [Theory]
    [InlineData("7", "\"7\"", "- spec.keep: 7|+ spec.keep: \"7\"")]
    [InlineData("9007199254740992", "9007199254740993", "- spec.keep: 9007199254740992|+ spec.keep: 9007199254740993")]
    [InlineData("null", """{"\u001b":{}}""", @"- spec.keep: null|+ spec.keep.\x1b: {}")]
    [InlineData("1", "1e99999999999", "- spec.keep: 1|+ spec.keep: 1e99999999999")]
    [InlineData("[1,2]", "[0,1,2]", "+ spec.keep[0]: 0")]
    [InlineData("""[{"name":"a"},{"name":"b"}]""", """[{"name":"b"},{"name":"a"}]""", "- spec.keep[0:a].name: a|+ spec.keep[1:a].name: a")]
    [InlineData("""{"a.conf":"x\ny\n"}""", """{"a.conf":"x\ny \n"}""", """- spec.keep["a.conf"], line 2: y|+ spec.keep["a.conf"], line 2: y\x20""")]
    [InlineData("7", " 7", "the same fields, stored as other bytes")]
    public void A_custom_resource_is_compared_by_fields(string before, string after, string lines)
    {
        Assert.Equal(lines.Split('|'), Lines(With(before), With(after)));

        static string With(string value) => Sample("Backup-nightly.pb").Replace("\"keep\":7", $"\"keep\":{value}", StringComparison.Ordinal);
    }

    [Fact]
    public void Managed_fields_are_named_only_if_nothing_else_differs()
    {
        Assert.Equal(["only metadata.managedFields differs"], Edited("Deployment-web.pb", "client-side", "server-side"));
        Assert.DoesNotContain("managedFields", string.Concat(Lines(Sample("Deployment-web.pb"), null)), StringComparison.Ordinal);
    }

    [Fact]
    public void An_unknown_kind_has_numbered_fields() =>
        Assert.Contains("+ [\"field 2\"][\"field 1\"]: 3", Edited("Deployment-web.pb", "\nDeployment", "\nDeploymenx"));

    [Fact]
    public void A_Secret_shows_which_entry_changed_and_its_value_only_if_asked()
    {
        const string Copy = "metadata.annotations[\"kubectl.kubernetes.io/last-applied-configuration\"]: (hidden)";
        Assert.Equal(["- data.password: (hidden)", "+ data.password: (hidden)", $"- {Copy}", $"+ {Copy}"], Edited("Secret-db.pb", "horse", "mouse"));
        Assert.Equal(["- data.password: (hidden)", "+ data.password: (hidden)"], Edited("Secret-db.json", "Y29y", "Y29z"));
        Assert.Contains("+ stringData.password: correct-mouse-battery", Edited("Secret-db.pb", "horse", "mouse", showsSecrets: true));
    }

    [Theory]
    [MemberData(nameof(SecretCaseNames))]
    public void A_difference_hides_what_the_console_hides(string name)
    {
        const string Hidden = "HIDDEN", Shown = "SHOWN";
        JsonNode given = SecretCases[name]!;
        (string key, string value) = (given["key"]?.ToString() ?? "/any", given["value"]!.ToString());
        bool isSecret = value.Contains(Hidden, StringComparison.Ordinal);
        Assert.Equal(isSecret, KubernetesSecrets.IsSecret(Bytes(key), Bytes(value)));
        Assert.False(Shows(Hidden));
        Assert.Equal(isSecret, Shows("(hidden)"));
        Assert.Equal(value.Contains(Shown, StringComparison.Ordinal), Shows(Shown));
        Assert.Equal(isSecret, Shows(Hidden, showsSecrets: true));
        Assert.False(isSecret && Shows(Hidden, other: Hidden));

        bool Shows(string word, string? other = null, bool showsSecrets = false) => string.Concat(Lines(value, other, showsSecrets, key)).Contains(word, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Secret-db.pb", "/registry/secrets/shop/db")]
    [InlineData("Secret-db.json", "/registry/secrets/shop/db")]
    [InlineData("Backup-nightly.pb", "/nightly")]
    [InlineData("Pod-probe.pb", "/probe")]
    public void A_damaged_object_is_reported_safely(string file, string key)
    {
        Random random = new(1);
        string whole = Sample(file);
        for (int i = 0; i < 150; i++)
        {
            int at = random.Next(whole.Length);
            string damaged = i % 5 == 0 ? whole[..at] : whole[..at] + (char)(whole[at] ^ (1 << random.Next(8))) + whole[(at + 1)..];
            string text = string.Concat(Lines(whole, damaged, key: key));
            Assert.NotEmpty(text);
            Assert.DoesNotMatch(@"\p{Cc}|horse|Y29ycmVj", text);
        }
    }

    [Fact]
    public void What_cannot_be_decoded_is_named()
    {
        Assert.Equal(
            ["encrypted by Kubernetes (aescbc, key old) -> encrypted by Kubernetes (kms, key new), 23 B -> 20 B"],
            Lines("k8s:enc:aescbc:v1:old:x", "k8s:enc:kms:v2:new:y", key: "/registry/secrets/shop/db"));
        Assert.Equal(["a Kubernetes object in CBOR, 34 B"], Lines(null, Cbor + "\u00a1CuidA1"));
    }

    private static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    private static string Sample(string file) => File.ReadAllText(Path.Combine(Samples, file), Encoding.Latin1);

    private static string[] Edited(string file, string old, string fresh, bool showsSecrets = false) =>
        Lines(Sample(file), Sample(file).Replace(old, fresh, StringComparison.Ordinal), showsSecrets);

    private static string[] Lines(string? before, string? after, bool showsSecrets = false, string key = "/nightly")
    {
        return [.. ValueDifference.Lines(ByteString.CopyFromUtf8(key), Value(before), Value(after), showsSecrets)];

        static ByteString? Value(string? text) => text is null ? null : ByteString.CopyFrom(Bytes(text));
    }
}
