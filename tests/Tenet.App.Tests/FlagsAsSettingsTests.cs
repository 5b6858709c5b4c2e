using System.Collections;
using System.Reflection;
using Microsoft.Extensions.Configuration;
using Tenet.App.CommandLine;
using Tenet.Archive;
using Tenet.Foundation.Logging;
using Tenet.Hosting;
using Tenet.Hosting.Services;
using Tenet.Hosting.Settings;

namespace Tenet.App.Tests;

/// <summary>Walks the table of flags, and compares the section of a .NET host with the command line.</summary>
public sealed class FlagsAsSettingsTests
{
    /// <summary>The flags whose defaults differ in a host, and those that others need.</summary>
    private static readonly Dictionary<string, string> Common = new()
    {
        ["console"] = "read",
        ["listen-peer-urls"] = "http://localhost:2380",
        ["initial-advertise-peer-urls"] = "http://localhost:2380",
        ["advertise-client-urls"] = "http://localhost:2379",
        ["tls-min-version"] = "TLS1.2",
        ["initial-cluster"] = "default=http://localhost:2380,x=http://localhost:2381",
        ["auto-compaction-retention"] = "3",
        ["backup-url"] = "file:///archive",
        ["audit-log"] = "audit.log",
    };

    /// <summary>Values for the flags that do not take just any value of their kind.</summary>
    private static readonly Dictionary<string, string> Samples = new()
    {
        ["election-timeout"] = "2000",
        ["backup-url"] = "file:///other",
        ["memory-limit"] = "512MiB",
        ["initial-cluster"] = "default=http://127.0.0.1:1,default=http://127.0.0.1:2,y=http://127.0.0.1:3",
        ["auto-compaction-retention"] = "90m",
        ["cipher-suites"] = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
        ["tls-min-version"] = "TLS1.3",
        ["tls-max-version"] = "TLS1.2",
        ["audit-log-rotation-config-json"] = """{"maxsize": 1}""",
        ["feature-gates"] = "LeaseCheckpoint=true,PriorityRequest=true",
    };

    /// <summary>Flags without an effect, and those that only the opened audit log shows.</summary>
    private static readonly string[] Unseen = ["backend-bbolt-freelist-type", "discovery-fallback", "audit-log-strict", "audit-log", "audit-log-rotation-config-json"];

    public static TheoryData<string> OfMember => [.. FlagTable.All.Where(IsOfMember).Select(static flag => flag.Name)];

    public static TheoryData<string> Others => [.. FlagTable.All.Where(static flag => !IsOfMember(flag)).Select(static flag => flag.Name)];

    [Theory]
    [MemberData(nameof(OfMember))]
    public void A_setting_has_the_effect_of_its_flag(string name)
    {
        Dictionary<string, string> flags = Beside(name);
        string without = OfProgram(flags);
        flags[name] = Sample(FlagTable.Find(name)!);
        string expected = OfProgram(flags);

        Assert.Equal(Unseen.Contains(name), expected == without);
        Assert.Equal(expected, OfHost(flags));
        Assert.Equal(expected, OfHost(flags.ToDictionary(static pair => FlagTable.Find(pair.Key)!.Setting, static pair => pair.Value)));
    }

    [Theory]
    [MemberData(nameof(Others))]
    public void A_flag_without_effect_in_a_host_is_named_in_an_error_or_a_warning(string name)
    {
        Flag flag = FlagTable.Find(name)!;
        TenetServerOptions options = Bind(new() { [flag.Setting] = Sample(flag) });
        string? said = new ServerOptionsReader().Validate(null, options).FailureMessage;
        if (said is null)
        {
            RecordingLog log = new();
            ServerOptionsReader.Read(options, log);
            said = Assert.Single(log.Lines);
        }

        Assert.Contains(flag.Setting, said);
        Assert.Contains(flag.InsteadInHost ?? "", said);
    }

    [Fact]
    public void A_bucket_is_accepted_where_the_package_for_S3_is_present() =>
        Assert.Null(new ServerOptionsReader().Validate(null, Bind(new() { ["BackupUrl"] = "s3://bucket/prefix" })).FailureMessage);

    private static bool IsOfMember(Flag flag) => flag is { Standing: FlagStanding.Served, InsteadInHost: null };

    private static Dictionary<string, string> Beside(string name) => name switch
    {
        "discovery-endpoints" or "discovery-token" => new(Common) { ["initial-cluster"] = "", ["discovery-endpoints"] = "a", ["discovery-token"] = "a" },
        "discovery-srv" => new(Common) { ["initial-cluster"] = "" },
        "experimental-enable-lease-checkpoint-persist" => new(Common) { ["feature-gates"] = "LeaseCheckpoint=true" },
        _ => new(Common),
    };

    private static string Sample(Flag flag) => Samples.GetValueOrDefault(flag.Name) ?? flag switch
    {
        { Gate: { } gate } => FeatureGates.Read(new FlagValues())[gate].Enabled ? "false" : "true",
        { Choices.Length: > 0 } => flag.Choices[^1],
        { Kind: FlagKind.Switch } => flag.Default == "true" ? "false" : "true",
        { Kind: FlagKind.Integer or FlagKind.Unsigned } => "17",
        { Kind: FlagKind.Duration } => "1m17.5s",
        { Kind: FlagKind.Urls } => "http://127.0.0.1:1,http://127.0.0.1:2",
        { Shape: FlagShape.List } => "x,y",
        _ => "x",
    };

    private static string OfProgram(Dictionary<string, string> given)
    {
        FlagValues flags = FlagParserTests.Parsed([.. given.Select(static pair => $"--{pair.Key}={pair.Value}")]);
        return Describe(Configuration.Options(flags) with { Audit = AuditFlags.Read(flags, "") });
    }

    private static string OfHost(Dictionary<string, string> section)
    {
        TenetServerOptions options = Bind(section);
        Assert.Null(new ServerOptionsReader().Validate(null, options).FailureMessage);
        return Describe(ServerOptionsReader.Read(options, NoLog.Instance));
    }

    private static TenetServerOptions Bind(Dictionary<string, string> section)
    {
        using ConfigurationManager configuration = new();
        foreach ((string key, string value) in section)
            configuration[$"Tenet:{key}"] = value;
        TenetServerOptions options = new();
        ServerSection.Bind(configuration.GetSection("Tenet"), options, []);
        return options;
    }

    /// <summary>All fields, because records compare their lists by reference.</summary>
    private static string Describe(object? value) => value switch
    {
        null or string or ValueType or Delegate => $"{value}",
        IArchiveStore store => store.Place,

        // They only repeat the flags, so each would seem to have an effect.
        TenetOptions { ShownSettings.Count: > 0 } options => Describe(options with { ShownSettings = [] }),
        IEnumerable items => $"[{string.Join(';', items.Cast<object>().Select(Describe))}]",
        _ => string.Join('\n', value.GetType().GetFields(BindingFlags.Instance | BindingFlags.NonPublic).Select(field => $"{field.Name}={Describe(field.GetValue(value))}")),
    };
}
