using Tenet.App.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Hosting;
using Tenet.Hosting.Settings;

namespace Tenet.App.Tests;

/// <summary>Gives each flag a secret in each way, and reads what a start says.</summary>
public sealed class ShownSettingsTests
{
    private const string Secret = "hunter2";

    /// <summary>Their values are public: the cluster tells them to every client, or they name files.</summary>
    private static readonly string[] Public = ["name", "data-dir", "wal-dir", "host-whitelist", "cors", "advertise-client-urls", "initial-advertise-peer-urls"];

    [Theory]
    [InlineData($"http://me:{Secret}@127.0.0.1:1")]
    [InlineData($"http://me:{Secret}@127.0.0.1")]
    [InlineData($"http://{Secret}@127.0.0.1:1")]
    [InlineData($"http://127.0.0.1:1?key={Secret}")]
    [InlineData($"http://127.0.0.1:1/path?key={Secret}")]
    [InlineData($"default=http://me:{Secret}@127.0.0.1:1")]
    [InlineData($"--discovery-password={Secret}")]
    [InlineData($"1 ETCD_ROOT_PASSWORD={Secret}")]
    public void No_flag_shows_a_secret_that_has_slipped_into_its_value(string value)
    {
        foreach (Flag flag in FlagTable.All.Where(static flag => !Public.Contains(flag.Name)))
        {
            Assert.DoesNotContain(Secret, Said([$"--{flag.Name}={value}"], []));
            Assert.DoesNotContain(Secret, Said([], new() { [flag.Variable] = value }));
            Assert.DoesNotContain(Secret, Said([], [], $"{flag.Name}: '{value}'"));
        }
    }

    [Theory]
    [InlineData("discovery-password")]
    [InlineData("discovery-token")]
    [InlineData("initial-cluster-token")]
    [InlineData("auth-token")]
    [InlineData("backup-url")]
    [InlineData("no-such-flag")]
    public void A_flag_that_is_not_listed_as_harmless_is_hidden(string name)
    {
        string[] others = name == "discovery-token" ? ["--discovery-endpoints=127.0.0.1:1"] : [];
        string[][] spellings = [[$"--{name}={Secret}"], [$"-{name}", Secret], [$"--{name} {Secret}"], [$"--{name}:{Secret}"], [$"---{name}={Secret}"]];
        Assert.All(spellings, arguments => Assert.DoesNotContain(Secret, Said([.. others, .. arguments], [])));
        Assert.DoesNotContain(Secret, Said(others, new() { [new Flag(name, FlagKind.Text, "", "").Variable] = Secret }));
    }

    [Theory]
    [InlineData($"password: {Secret}")]
    [InlineData($"password: *{Secret} ")]
    [InlineData($"password: !{Secret} x")]
    [InlineData($"password:{Secret}")]
    [InlineData($"pasword: {Secret}")]
    [InlineData($"token: {Secret}")]
    public void A_mistake_in_a_file_does_not_show_the_password(string entry) =>
        Assert.DoesNotContain(Secret, Said([], [], $"discovery-config: {{client: {{auth: {{{entry}}}}}}}"));

    [Theory]
    [InlineData($"tenet1.0.{Secret}.0@127.0.0.1:1", "argument 1 is not a valid flag")]
    [InlineData($"--discovery-password a {Secret}", "argument 3 is not a valid flag")]
    [InlineData("--pre-vote false", "\"false\" is not a valid flag")]
    [InlineData("status", "\"status\" is not a valid flag. The client has this command: run 'tenetctl status'")]
    public void A_stray_argument_is_named_by_its_place(string line, string says) =>
        Assert.Equal(says, Assert.Throws<FlagsRefusedException>(() => Launcher.OptionsOf(line.Split(' '), new RecordingLog())).Message);

    private static string Said(string[] arguments, Dictionary<string, string> variables, string? file = null)
    {
        FlagValues flags = new() { AreFromFile = file is not null };
        RecordingLog log = new();
        string? problem = FlagParser.Parse(arguments, flags).Problem;
        try
        {
            EnvironmentVariables.Apply(variables, flags, log);
            ConfigurationFile.Read("file", file ?? "", flags);
            StartWarnings.Write(flags, log);
            StartLines.Announce(Configuration.Options(flags, static () => null), OsFileSystem.Instance, null, log);
        }
        catch (FlagsRefusedException refused)
        {
            problem += refused.Message;
        }

        return string.Join('\n', [problem, .. log.Lines, .. ShownSettings.Of(flags)]);
    }
}
