using System.Net;
using System.Text;
using Microsoft.Extensions.Configuration;
using Tenet.App.Checking;
using Tenet.App.CommandLine;
using Tenet.App.Proxies;
using Tenet.App.Setup;
using Tenet.Archive;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Connections;
using Tenet.Foundation.Net;
using Tenet.Foundation.Net.Names;
using Tenet.Foundation.Randomness;
using Tenet.Hosting;
using Tenet.Hosting.LogFiles;
using Tenet.Hosting.Settings;
using Tenet.Server;
using Tenet.Transport.Listening;

namespace Tenet.Fuzz.Parsers;

/// <summary>A wrong setting is refused with a message, never with a crash. Settings are only read: nothing listens, dials or resolves.</summary>
internal sealed class SettingsTarget : ParserTarget
{
    private const string Yaml = """
        x-name: &a n1
        name: *a
        snapshot-count: 0x10
        pre-vote: yes
        initial-cluster-token: "a\tb" # note
        grpc-keepalive-interval: 2h
        client-transport-security:
          <<: {auto-tls: false}
        """;

    private const string Pod = """
        kind: ConfigMap
        metadata: {name: m}
        data: {A: "1"}
        ---
        kind: Pod
        spec:
          containers:
          - image: etcd:3.6
            command: [etcd, "--name=$(N)$$"]
            envFrom: [{configMapRef: {name: m}}]
            env:
            - {name: N, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        """;

    private const string Connection = """
        // note
        {"version": 1, "endpoints": ["https://a.test:2379", "[::1]:2379", "unixs:/a",],
         "cacert": "ca.crt", /* note */ "cert": "a\\b\u00fc.crt", "key": "/tls.key"}
        """;

    private const string Unit = "[Service]\n# note\nEnvironment=\"A=a b\" 'B=\\x41\\101\\u0041'\nExecStart=-etcd --name %H \\\n $A ${B}\n";
    private const string Variables = "# note\nexport A=1\nB=\"a\\\"$A\\\nb\"\nC='c' # note\n";

    private static readonly string[] Urls = ["http://127.0.0.1:2379", "https://[::1]:2379", "unix://socket:0"];

    private static readonly string[] Flags =
    [
        "--name a --initial-cluster a=http://a.test:1,b=https://[::1]:2", "--listen-peer-urls=http://127.0.0.1:1 -pre-vote=false", "--feature-gates=InitialCorruptCheck=true",
        "--auto-compaction-retention=1h", "--memory-limit=512MiB", "--cluster-version=3.6", "--cors=http://a.test:1", "--tls-min-version=TLS1.3",
    ];

    public override string Summary => "flags, configuration files, units and manifests; URLs, connection strings, the resolver's files";

    public override int CasesInTests => 500;

    protected override IEnumerable<Row> MakeRows()
    {
        Flag[] numbers = [.. FlagTable.All.Where(static flag => flag is { Kind: FlagKind.Integer or FlagKind.Unsigned or FlagKind.Duration, AliasOf: null }).OrderBy(static flag => flag.Name)];
        return
        [
            Text("flags", Flags, ReadFlags).Or<FlagsRefusedException>(),
            Text("flags with numbers", [.. numbers.Select(static flag => $"--{flag.Name}={flag.Default}")], ReadFlags).Or<FlagsRefusedException>() with { Damage = DamageValue },
            Text("configuration file", [Yaml], static text => Options(ConfigurationEdit.Read("file", text))).Or<FlagsRefusedException>(),
            Text("edited file", [Yaml], static text => Holds(ConfigurationEdit.Read("file", ConfigurationEdit.Set("file", text, "name", "n2")).Text("name") == "n2", "an edit is read back"))
                .Or<FlagsRefusedException>().Or<IOException>(),
            Text("host's section", ["HeartbeatInterval=00:00:01", "AuthTokenTtl=5m", "ListenPeerUrls:0=http://127.0.0.1:1", "QuotaBackendBytes=1024"], static text => ReadSection(text)),
            Text("log rotation", ["""{"maxsize":100,"maxage":0,"compress":false}"""], LogRotation.Parse).Or<FlagsRefusedException>(),
            Text("manifest", [Pod], static text => new Manifest(text, new Remarks("file")).Read()).Or<FormatException>(),
            Utf8("unit", [Unit], bytes => new SystemdUnit(OnDisk("etcd.service", bytes), new Remarks("file")).Read()).Or<FormatException>().Or<FlagsRefusedException>(),
            Text("variables", [Variables], static text => (EnvironmentFile.Parse(text, isForShell: true), EnvironmentFile.Parse(text, isForShell: false))),
            Text("member's URL", Urls, static text => ReadsBack(text, EtcdUrl.Parse)).Or<FormatException>(),
            Text("listener", Urls, ListenAddress.Parse).Or<ArgumentException>(),
            Text("endpoint", [.. Urls, "a.test:2379"], static text => EndpointAddress.Parse(text, hasTls: false)).Or<FormatException>(),
            Text("host and port", ["[::1]:2379", "a.test:1"], static text => HostAndPort.Parse(text)),
            Text("archive's URL", ["file:///a%20b", "s3://bucket/a?endpoint=http://a.test:1"], ArchiveAddress.Parse).Or<FormatException>(),
            Text("connection string", ["Endpoints=a.test:1,b.test:2;User='a';DialTimeout=00:00:02;SendBytesMax=9"], static text => ClientSettings.Parse([text]).ConfigurationProblems.Count == 0),
            Utf8("connection file", [Connection, """{"version":1,"link":"../a.json"}"""], ReadConnection).Or<ConnectionFileException>(),
            new Row("connection file in UTF-16", [Encoding.Unicode.GetBytes("\uFEFF" + Connection)], ReadConnection).Or<ConnectionFileException>(),
            Text("HTTPS_PROXY", ["http://u:p%40@proxy.test:3128"], static text => ChooseProxy(text, "")),
            Text("NO_PROXY", [".b.test,*.c.test:1,10.0.0.0/8,[::2]:1,fd00::/8"], static text => ChooseProxy("proxy.test:3128", text)),
            Text("resolv.conf", ["nameserver ::1\nsearch a.test b.test\noptions ndots:2 timeout:3 attempts:1 rotate\n"], static text =>
                Holds(ResolverSettings.Parse(text.Split('\n')) is { Attempts: > 0, Timeout.TotalSeconds: >= 1 and <= 30 }, "a lookup is tried, and ends")),
            Utf8("hosts", ["::1 six\n127.0.0.1 a.test a # note\n"], bytes => ReadHosts(OnDisk("hosts", bytes))).Or<OperationCanceledException>(),
        ];
    }

    private static object ReadConnection(byte[] bytes)
    {
        ConnectionFile file = ConnectionFileParser.Parse(bytes, "file");
        return Holds(ConnectionFileParser.Parse(file.ToBytes(), "file").ToBytes().SequenceEqual(file.ToBytes()) && file.Endpoints.All(file.Has), "a connection file is read back");
    }

    private static byte[] DamageValue(SeededRandom random, byte[] flag)
    {
        int value = Array.IndexOf(flag, (byte)'=') + 1;
        return [.. flag[..value], .. TextMutator.Damage(random, flag[value..])];
    }

    private static TenetOptions? ReadFlags(string line)
    {
        FlagValues values = new();
        return FlagParser.Parse(line.Split(' '), values).Problem is null ? Options(values) : null;
    }

    private static TenetOptions? Options(FlagValues values) => Configuration.Refusal(values) is null ? FlagOptions.Read(values) : null;

    private static bool ReadSection(string setting) => setting.Split('=', 2) is [var key, var value]
        && SectionSettings.Read(new ConfigurationBuilder().AddInMemoryCollection([new($"Server:{key}", value)]).Build().GetSection("Server"), []).Problems.Count == 0;

    private static bool ChooseProxy(string proxy, string exceptions)
    {
        WebProxies proxies = new(new Dictionary<string, string> { ["HTTPS_PROXY"] = proxy, ["NO_PROXY"] = exceptions }.GetValueOrDefault);
        return (proxies.ForTunnel("a.test", 1), proxies.ForTunnel("192.0.2.1", 1)) is (not null, not null);
    }

    /// <summary>The lookup is cancelled where it would turn from the file to a name server.</summary>
    private static IReadOnlyList<string> ReadHosts(string path) =>
        new ReverseNames(path, static () => throw new OperationCanceledException()).FindAsync(IPAddress.Loopback, default).GetAwaiter().GetResult();
}
