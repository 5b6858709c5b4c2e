using System.Text;
using Tenet.Client.Connections;

namespace Tenet.Client.Tests;

/// <summary>The format of docs/spec/connection-file.md.</summary>
public sealed class ConnectionFileTests : IDisposable
{
    private const string Edited = "// Production\r\n{\r\n\t\"version\": 1, /* ours */\r\n\t\"endpoints\": [\r\n\t\t\"a:2379\", // first\r\n\t],\r\n\t\"cacert\": \"zürich/ca.crt\",\r\n}\r\n// end";

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("connection.json")]
    [InlineData("link.json")]
    [InlineData("")]
    public void A_file_of_version_1_is_read_with_paths_beside_it(string name)
    {
        string stored = Path.Combine(AppContext.BaseDirectory, "Version1");
        ConnectionFile file = ConnectionFile.Read(Path.Combine(stored, name));
        Assert.Equal(["https://10.0.0.1:2379", "https://10.0.0.2:2379"], file.Endpoints);
        Assert.Equal((Path.Combine(stored, "ca.crt"), Path.Combine(stored, "tls.crt"), Path.Combine(stored, "tls.key")), (file.CaCert, file.Cert, file.Key));
    }

    [Theory]
    [InlineData("connection.json")]
    [InlineData("link.json")]
    public void What_is_written_is_version_1(string name)
    {
        byte[] stored = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Version1", name));
        Assert.Equal(stored, ConnectionFileParser.Parse(stored, name).ToBytes());
    }

    [Theory]
    [InlineData("utf-8", false)]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", false)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16BE", false)]
    [InlineData("utf-16BE", true)]
    public void A_file_is_read_as_people_save_it(string encoding, bool hasMark)
    {
        ConnectionFile file = ConnectionFileParser.Parse(Encoding.GetEncoding(encoding).GetBytes((hasMark ? "\uFEFF" : "") + Edited), "file");
        Assert.Equal(("a:2379", "zürich/ca.crt", ""), (Assert.Single(file.Endpoints), file.CaCert, file.Cert));
    }

    [Theory]
    [InlineData("", "line 1: a connection file is a JSON object")]
    [InlineData("\n[]", "line 2: a connection file is a JSON object")]
    [InlineData("endpoints: a", "line 1: this is not JSON")]
    [InlineData("{'version':1,\r\n'endpoints':['a']\r\n'cacert':'x'}", "line 3: this is not JSON")]
    [InlineData("{'version':1,'endpoints':['a']}\n{}", "line 2: this is not JSON")]
    [InlineData("{'version':1,\n'endpoints':['a'", "line 2: this is not JSON")]
    [InlineData("{'endpoints':['a']}", "line 1: \"version\" is missing")]
    [InlineData("{\n'version':'1'}", "line 2: \"version\" must be the number 1")]
    [InlineData("{'proxy':{'a':[1]},\n'version':2}", "line 2: the file has version 2, and this program reads only version 1")]
    [InlineData("{'version':1,\n\n'password':'hidden'}", "line 3: there is no key \"password\"; there are version, endpoints, cacert, cert, key")]
    [InlineData("{'version':1,'endpoints':['a'],\n'endpoints':['b']}", "line 2: \"endpoints\" is given twice")]
    [InlineData("{'version':1}", "line 1: \"endpoints\" must be a list")]
    [InlineData("{'version':1,\n'endpoints':'a'}", "line 2: \"endpoints\" must be a list")]
    [InlineData("{'version':1,'endpoints':['a',\n'ftp://u:hidden@b']}", "line 2: this is not one endpoint")]
    [InlineData("{'version':1,'endpoints':['a:1,b:1']}", "line 1: this is not one endpoint")]
    [InlineData("{'version':1,'endpoints':['a'],\n'cert':'x'}", "line 2: \"cert\" and \"key\" are given together")]
    [InlineData("{'version':1,'endpoints':['a'],\n'cacert':'C:\\tenet'}", "line 2: \"cacert\" must be the path of a file")]
    [InlineData("{'version':1,'endpoints':['a'],'cert':'x',\n'key':'-----BEGIN hidden'}", "line 2: \"key\" must be the path of a file")]
    [InlineData("{'version':1,'endpoints':['a'],\n'cacert':'\\ud83d'}", "line 2: a \\u escape")]
    [InlineData("{'version':1,'endpoints':['a'],\n'cacert':'zürich'}", "line 2: this line is not Unicode")]
    [InlineData("{'version':1,'link':'x',\n'endpoints':['a']}", "line 2: \"endpoints\" cannot stand beside \"link\"")]
    [InlineData("{'version':1,'link':'bad.json'}", "which is a link too")]
    public void A_bad_file_is_refused_with_its_name_and_line(string text, string expected)
    {
        File.WriteAllText(_directory["bad.json"], text.Replace('\'', '"'), Encoding.Latin1);
        string message = Assert.Throws<ArgumentException>(() => new TenetClient($"ConnectionFile={_directory["bad.json"]}")).Message;
        Assert.StartsWith(_directory["bad.json"], message, StringComparison.Ordinal);
        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_or_huge_file_is_named()
    {
        Assert.Equal($"open {_directory["connection.json"]}: no such file or directory", Assert.Throws<ConnectionFileException>(() => ConnectionFile.Read(_directory.Path)).Message);
        File.WriteAllBytes(_directory["huge"], new byte[(64 * 1024) + 1]);
        Assert.Contains("is larger than 64 KiB", Assert.Throws<ConnectionFileException>(() => ConnectionFile.Read(_directory["huge"])).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("https://A.test:2379/", true)]
    [InlineData("a.test:2379", true)]
    [InlineData("unixs:///run/a", true)]
    [InlineData("http://a.test:2379", false)]
    [InlineData("https://a.test:2380", false)]
    [InlineData("https://a.test:2379@b.test:2379", false)]
    [InlineData("unixs:/run/b", false)]
    [InlineData("https://localhost", false)]
    public void An_endpoint_is_the_files_only_with_the_same_scheme_host_and_port(string endpoint, bool isOwn) =>
        Assert.Equal(isOwn, new ConnectionFile { Endpoints = ["https://a.test:2379", "unixs:/run/a"], CaCert = "ca.crt" }.Has(endpoint));
}
