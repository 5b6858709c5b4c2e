using System.Text;
using Microsoft.Extensions.Configuration;
using Tenet.Client;
using Tenet.Hosting.Services;
using Tenet.Server;
using Tenet.TestSupport.Stores;
using Tenet.Transport.Tls;

namespace Tenet.Hosting.Tests;

/// <summary>Each text is the section <c>Tenet</c> of one JSON source, with single quotes.</summary>
public sealed class ServerSectionTests
{
    private readonly RecordingLog _log = new();

    [Theory]
    [InlineData("'a=http://h:1,b=http://h:2, b=http://h:3,'")]
    [InlineData("['a=http://h:1', 'b=http://h:2', 'b=http://h:3']")]
    [InlineData("{'a': 'http://h:1', 'b': 'http://h:2,http://h:3', 'gone': null}")]
    [InlineData("{'a': 'http://h:1', 'b': ['http://h:2', 'http://h:3']}")]
    public void The_initial_cluster_is_the_same_in_each_spelling(string cluster)
    {
        TenetOptions options = Read($"'Name': 'a', 'InitialCluster': {cluster}");
        Assert.Equal(["a http://h:1", "b http://h:2 http://h:3"], options.Member.InitialCluster.Select(static one => $"{one.Name} {string.Join(' ', one.PeerUrls)}"));
        Assert.NotEmpty(options.ListenPeerUrls);
    }

    [Theory]
    [InlineData("")]
    [InlineData("'Name': null, 'ListenClientUrls': null, 'ClientTls': {}, 'InitialCluster': {}")]
    [InlineData("'DataDirectory': '', 'HeartbeatInterval': '', 'PreVote': '', 'Console': '', 'InitialCluster': []")]
    public void Without_values_a_member_has_the_defaults_of_the_library_and_no_peer_port(string section)
    {
        TenetOptions options = Read(section);
        Assert.Equivalent(new TenetOptions { ListenPeerUrls = [] }, options with { FeatureGates = [] }, strict: true);
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public void Urls_keep_their_order_are_advertised_and_may_be_none()
    {
        string[] urls = ["http://localhost:0", "http://127.0.0.1:0", "http://127.0.0.1:0"];
        TenetOptions options = Read($"'ListenClientUrls': '{string.Join(',', urls)}'");
        Assert.Equal(urls, options.ListenClientUrls.Select(static url => url.Text));
        Assert.Equal(urls, options.Member.AdvertiseClientUrls);
        Assert.Empty(Read("'ListenClientUrls': []").ListenClientUrls);
        Assert.NotEmpty(Read("'DiscoverySrv': 'example.test'").ListenPeerUrls);
    }

    [Theory]
    [InlineData("150", 150)]
    [InlineData("'150ms'", 150)]
    [InlineData("'00:00:00.150'", 150)]
    [InlineData("'00:00:00.0015'", 1.5)]
    public void A_heartbeat_is_a_time_or_milliseconds(string value, double milliseconds) =>
        Assert.Equal(milliseconds, Read($"'HeartbeatInterval': {value}").Member.HeartbeatInterval.TotalMilliseconds);

    [Fact]
    public void Values_are_read_as_dotnet_writes_them()
    {
        MemberOptions member = Read("""
            'AutoCompactionRetention': '00:30:00', 'BackupRetention': '2.00:00:00', 'AuthTokenTtl': '00:01:00', 'QuotaBackendBytes': '010',
            'FeatureGates': {'LeaseCheckpoint': true}, 'INITIAL_CLUSTER_STATE': 'Existing', 'Name': 'a=b,c'
            """).Member;
        Assert.Equal(TimeSpan.FromMinutes(30), member.AutoCompactionPeriod);
        Assert.Equal(TimeSpan.FromDays(2), member.ArchiveRetention);
        Assert.Equal(TimeSpan.FromMinutes(1), member.AuthTokenTtl);
        Assert.True(member is { QuotaBackendBytes: 10, LeaseCheckpoints: true, InitialClusterState: InitialClusterState.Existing, Name: "a=b,c" });
    }

    [Theory]
    [InlineData("ClientTls")]
    [InlineData("PeerTls")]
    public void Each_member_of_the_tls_settings_is_set_for_its_side_alone(string side)
    {
        foreach (System.Reflection.PropertyInfo property in typeof(TlsSettings).GetProperties().Where(static property => property.CanWrite))
        {
            TenetServerOptions options = Bind($"'{side}:{property.Name}': 'true'");
            (TlsSettings? own, TlsSettings? other) = side == "ClientTls" ? (options.ClientTls, options.PeerTls) : (options.PeerTls, options.ClientTls);
            Assert.True(property.GetValue(own) is true or "true" or string[] and ["true"], property.Name);
            Assert.Null(other);
        }
    }

    [Theory]
    [InlineData("'billing, stock'", "billing", "stock")]
    [InlineData("['Doe, Jane']", "Doe, Jane")]
    [InlineData("['']", "")]
    [InlineData("[null]", "")]
    public void A_list_of_allowed_names_never_allows_more_than_it_says(string list, params string[] names) =>
        Assert.Equal(names, Read($"'ClientTls': {{'AllowedCommonNames': {list}, 'CertFile': 'c'}}").ClientTls.AllowedCommonNames);

    [Theory]
    [InlineData("DataDirectry is not a setting of Tenet (did you mean DataDirectory?)", "'DataDirectry': 'secret'")]
    [InlineData("Member is not a group of settings (did you mean InitialCluster?)", "'Member': {'InitialCluster': 'a=http://h:1'}")]
    [InlineData("Initial is not a group of settings (did you mean InitialCluster?)", "'Initial': {'Cluster': 'a=http://h:1'}")]
    [InlineData("MaxRequestBytes must be above 0", "'MaxRequestBytes': 0")]
    [InlineData("MaxConcurrentStreams must be above 0", "'MaxConcurrentStreams': 0")]
    [InlineData("JoinExistng is not a setting", "'JoinExistng': true")]
    [InlineData("ClientTls:ClientCertAuht is not a setting", "'ClientTls': {'ClientCertAuht': true}")]
    [InlineData("ClientTsl is not a setting", "'ClientTsl': {'CertFile': 'c'}")]
    [InlineData("ClientTls: give an object", "'ClientTls': true")]
    [InlineData("ClientTls: give an object", "'ClientTls': [{'CertFile': 'c'}]")]
    [InlineData("PeerTls:MinVersion: unexpected TLS version", "'PeerTls:MinVersion': '1.3'")]
    [InlineData("CipherSuites: unexpected TLS cipher suite", "'CipherSuites': ['x']")]
    [InlineData("Name: give a single value", "'Name': ['a']")]
    [InlineData("Name must not be empty", "'Name': ''")]
    [InlineData("InMemory: \"yes\" is neither", "'InMemory': 'yes'")]
    [InlineData("MaxWals: \"-1\" is not a whole number", "'MaxWals': -1")]
    [InlineData("Metrics: use one of basic, extensive", "'Metrics': 'all'")]
    [InlineData("BackupInterval: \"5\" is not a time with a unit", "'BackupInterval': 5")]
    [InlineData("BackupRetention: \"48:00:00\" means 48 days", "'BackupRetention': '48:00:00'")]
    [InlineData("BackupRetention: ", "'BackupRetention': '10675199.02:48:05.4775807'")]
    [InlineData("AuthTokenTtl: 1.5 is not a whole number", "'AuthTokenTtl': '1500ms'")]
    [InlineData("ElectionTimeout: \"18446744073709551615\" is negative or too long", "'ElectionTimeout': 18446744073709551615")]
    [InlineData("HeartbeatInterval: \"soon\"", "'HeartbeatInterval': 'soon', 'ElectionTimeout': 200")]
    [InlineData("memory-limit \"1M\" is too small", "'memory-limit': '1M'")]
    [InlineData("ListenClientUrls: URL scheme", "'ListenClientUrls': ['']")]
    [InlineData("ListenClientUrls: the item 0 must be a single value", "'ListenClientUrls': [{'Url': 'x'}]")]
    [InlineData("ListenPeerUrls: expected IP", "'ListenPeerUrls': 'http://h:1'")]
    [InlineData("InitialCluster: give an object", "'InitialCluster': 'http://h:1'")]
    [InlineData("InitialCluster: give an object", "'InitialCluster': ','")]
    [InlineData("InitialCluster: error setting up", "'InitialCluster': 'default=h'")]
    [InlineData("InitialCluster does not name the member itself", "'InitialCluster': ['http://h:1']")]
    [InlineData("InitialCluster, DiscoveryEndpoints and DiscoverySrv exclude", "'InitialCluster': 'default=http://h:1', 'DiscoverySrv': 'd'")]
    [InlineData("FeatureGates: unrecognized feature gate", "'FeatureGates': {'LeaseCheckpint': true}")]
    [InlineData("AuditLogStrict needs AuditLog:", "'AuditLogStrict': true")]
    [InlineData("AutoTls keeps its certificate in the data directory", "'AutoTls': true, 'InMemory': true")]
    [InlineData("ConfigFile cannot be used in a .NET host", "'ConfigFile': 'etcd.yml'")]
    [InlineData("BackupUrl: this is not the address", "'BackupUrl': 's3://key:secret@bucket'")]
    [InlineData("BackupUrl names a bucket; add the package Tenet.Archive.S3", "'BackupUrl': 's3://bucket'")]
    [InlineData("ListenClientUrls: one source gives a text", "'ListenClientUrls': ['http://[::1]:1']", "'ListenClientUrls': 'http://[::1]:2'")]
    [InlineData("DataDir and DataDirectory are one setting", "'DataDirectory': 'secret'", "'DataDir': 'other'")]
    [InlineData("JoinExisting and InitialClusterState contradict", "'JoinExisting': false", "'InitialClusterState': 'existing'")]
    public void What_cannot_be_used_is_refused_by_the_name_that_was_written(string start, params string[] sources)
    {
        string problem = Assert.Single(Problems(Bind(sources)));
        Assert.StartsWith(start, problem);
        Assert.DoesNotContain("secret", problem);
    }

    [Fact]
    public void All_problems_of_a_keyed_member_are_listed_with_its_section()
    {
        TenetServerOptions options = new();
        ServerSection.Bind(Section("'second': {'Nmae': 'a', 'PreVote': 2, 'MemoryLimit': 'much', 'BackupUrl': 'x'}").GetSection("second"), options, ["second"]);
        Assert.Equal(4, Problems(options).Count(static problem => problem.StartsWith("Tenet:second:", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("Tenet:Owner has no effect", "'Owner': 'secret'")]
    [InlineData("Tenet:ClientTls:Password has no effect", "'ClientTls': {'Password': 'secret'}")]
    [InlineData("Tenet:core has no effect", "'core': {'InMemory': true}")]
    [InlineData("Tenet:metrics has no effect", "'metrics': {'InMemory': true}")]
    [InlineData("set Logging:LogLevel:Tenet", "'LogLevel': 'debug'")]
    [InlineData("Use MemoryMlock", "'ExperimentalMemoryMlock': true")]
    public void Other_keys_get_a_warning_without_their_value(string warning, string section)
    {
        Read(section, "'Client': {'etcd': {'User': 'app'}}, 'Second': {'Name': 'b'}");
        Assert.Contains(warning, Assert.Single(_log.Lines));
        Assert.DoesNotContain("secret", _log.Lines[0]);
    }

    [Fact]
    public void Sources_may_agree_or_fill_in_what_an_earlier_one_left_empty()
    {
        TenetOptions options = Read("'DataDirectory': '', 'HostWhitelist': ['a', 'b'], 'Cors': []", "'DataDir': 'd', 'HostWhitelist': 'b,a', 'Cors:0': 'http://h:1'");
        Assert.True(options is { DataDirectory: "d", HostWhitelist: ["a", "b"], CorsOrigins: ["http://h:1"] });
    }

    [Fact]
    public void Code_sees_the_settings_in_any_spelling_and_overrides_them()
    {
        TenetServerOptions options = Bind("'data-dir': 'd', 'InitialClusterState': 'existing', 'ClientCertAuth': true, 'ListenClientUrls': 'later', 'MaxWals': 7");
        Assert.True(options is { DataDirectory: "d", JoinExisting: true, ClientTls.ClientCertAuth: true, ListenClientUrls: ["later"] });
        (options.DataDirectory, options.JoinExisting, options.ClientTls, options.ListenClientUrls) = (null, false, null, null);
        options.Configure = static told => told with { Member = told.Member with { MaxWalFiles = told.Member.MaxWalFiles + 1 } };

        Assert.Empty(Problems(options));
        MemberOptions member = ServerOptionsReader.Read(options, _log).Member;
        Assert.True(member is { DataDirectory: "default.etcd", InitialClusterState: InitialClusterState.New, ClientCertAuth: false, MaxWalFiles: 8 });
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task Audit_log_and_archive_are_written_once_the_member_runs()
    {
        using TemporaryDirectory scratch = new();
        Directory.CreateDirectory(scratch["archive"]);
        TenetOptions options = Read($"'DataDir': '{scratch["data"]}', 'ListenClientUrls': [], 'AuditLog': '{scratch["audit.log"]}', 'BackupUrl': '{new Uri(scratch["archive"])}'");
        Assert.False(File.Exists(scratch["audit.log"]));
        await using (TenetMember member = await TenetMember.StartAsync(options))
        {
            await using TenetClient client = member.CreateClient();
            await client.PutAsync("audited", "1");
            await Eventually.TrueAsync("the archive has begun", () => Directory.EnumerateFileSystemEntries(scratch["archive"]).Any());
        }

        Assert.Contains("audited", await File.ReadAllTextAsync(scratch["audit.log"]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_archive_in_Azure_needs_no_further_package(bool isInCode)
    {
        using TemporaryDirectory scratch = new();
        using FakeAzure store = new();
        Environment.SetEnvironmentVariable("AZURE_STORAGE_CONNECTION_STRING", $"AccountKey={Azurite.Key}");
        string url = $"azblob://backups/one?account=tenet&endpoint={store.Url}";
        TenetOptions options = Read($"'DataDir': '{scratch["data"]}', 'ListenClientUrls': [], 'BackupInterval': '200ms', 'BackupUrl': '{(isInCode ? "" : url)}'");
        await using TenetMember member = await TenetMember.StartAsync(isInCode ? options with { Archive = TenetArchive.Open(url) } : options);
        await Eventually.TrueAsync("a restore from the archive has worked", () => store.Blobs.Keys.Any(static name => name.Contains("/proof/", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task An_audit_log_that_cannot_be_opened_fails_the_start_of_the_member()
    {
        using TemporaryDirectory scratch = new();
        TenetOptions options = Read($"'InMemory': true, 'AuditLog': '{scratch.Path}'");
        IOException refused = await Assert.ThrowsAsync<IOException>(() => TenetMember.StartAsync(options));
        Assert.StartsWith("AuditLog: cannot open", refused.Message);
    }

    private static IConfigurationSection Section(params string[] sources)
    {
        ConfigurationBuilder builder = new();
        foreach (string source in sources)
            builder.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes($"{{'Tenet': {{{source}}}}}".Replace('\'', '"').Replace('\\', '/'))));
        return builder.Build().GetSection("Tenet");
    }

    private static TenetServerOptions Bind(params string[] sources)
    {
        TenetServerOptions options = new();
        ServerSection.Bind(Section(sources), options, ["second"]);
        return options;
    }

    private static IEnumerable<string> Problems(TenetServerOptions options) => new ServerOptionsReader().Validate(null, options).Failures ?? [];

    private TenetOptions Read(params string[] sources)
    {
        TenetServerOptions options = Bind(sources);
        Assert.Empty(Problems(options));
        return ServerOptionsReader.Read(options, _log);
    }
}
