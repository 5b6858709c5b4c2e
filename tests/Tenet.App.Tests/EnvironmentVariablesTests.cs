using Tenet.App.CommandLine;
using Tenet.Hosting.Settings;

namespace Tenet.App.Tests;

public sealed class EnvironmentVariablesTests
{
    [Fact]
    public void A_variable_sets_the_flag_of_its_name()
    {
        FlagValues flags = new();
        RecordingLog log = new();
        Assert.Null(EnvironmentVariables.Apply(new Dictionary<string, string> { ["ETCD_NAME"] = "n", ["ETCD_SNAPSHOT_COUNT"] = "5", ["ETCD_DATA_DIR"] = "", ["PATH"] = "p" }, flags, log));
        Assert.Equal("n", flags.Text("name"));
        Assert.Equal(5ul, flags.Unsigned("snapshot-count"));
        Assert.False(flags.IsGiven("data-dir"));
        Assert.Contains("Info recognized and used environment variable variable-name=ETCD_NAME variable-value=n", log.Lines);
    }

    [Theory]
    [InlineData("ETCD_BACKUP_URL")]
    [InlineData("ETCD_DISCOVERY_TOKEN")]
    [InlineData("ETCD_DISCOVERY_PASSWORD")]
    public void Secrets_are_not_logged(string variable)
    {
        const string Secret = "s3://key:secret=@bucket";
        RecordingLog log = new();
        EnvironmentVariables.Apply(new Dictionary<string, string> { [variable] = Secret }, new FlagValues(), log);
        Assert.EndsWith("variable-value=***", Assert.Single(log.Lines));
    }

    [Fact]
    public void A_flag_and_its_variable_together_are_refused()
    {
        RecordingLog log = new();
        Assert.NotNull(EnvironmentVariables.Apply(new Dictionary<string, string> { ["ETCD_NAME"] = "n" }, FlagParserTests.Parsed("--name", "m"), log));
        Assert.StartsWith("Fatal conflicting environment variable is shadowed by corresponding command-line flag", Assert.Single(log.Lines));
    }

    [Fact]
    public void Malformed_variables_are_refused_together()
    {
        FlagValues flags = new();
        Assert.Null(EnvironmentVariables.Apply(new Dictionary<string, string> { ["ETCD_SNAPSHOT_COUNT"] = "abc", ["ETCD_PRE_VOTE"] = "yes" }, flags, new RecordingLog()));
        Assert.Equal(
            "invalid value \"yes\" for ETCD_PRE_VOTE: parse error; invalid value \"abc\" for ETCD_SNAPSHOT_COUNT: parse error",
            Assert.Throws<FlagsRefusedException>(() => Configuration.Options(flags)).Message);
    }

    [Fact]
    public void An_unknown_variable_is_only_mentioned()
    {
        RecordingLog log = new();
        Assert.Null(EnvironmentVariables.Apply(new Dictionary<string, string> { ["ETCD_FOO"] = "1" }, new FlagValues(), log));
        Assert.Equal("Warn unrecognized environment variable environment-variable=ETCD_FOO=***", Assert.Single(log.Lines));
    }
}
