using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Tenet.App.CommandLine;
using Tenet.App.Machines;
using Tenet.App.Setup;
using Tenet.Foundation.Logging;
using Tenet.Hosting.Settings;

namespace Tenet.Reference.Tests;

/// <summary>The durations come from the tables of flags, so a new one is tested too.</summary>
public sealed class DurationTests
{
    private const string WithDays = "1d12h";
    private const string InHours = "36h0m0s";

    private static readonly HashSet<string> FlagsOfEtcd = [.. Read("tests/Tenet.App.Tests/settings-of-etcd.txt").Split()];

    public static TheoryData<string> OfMember =>
        [.. FlagTable.All.Where(static flag => flag.AliasOf is null && flag is { Kind: FlagKind.Duration } or { Kind: FlagKind.Text, Unit: not null }).Select(static flag => flag.Name)];

    [Theory]
    [MemberData(nameof(Programs.Names), MemberType = typeof(Programs))]
    public void Every_duration_of_a_command_takes_days(string program)
    {
        CommandLine.Flag<TimeSpan>[] flags =
            [.. Programs.Create(program).Root.WithAllBelow().SelectMany(static command => command.Flags.All.Concat(command.PersistentFlags.All)).OfType<CommandLine.Flag<TimeSpan>>()];

        Assert.NotEmpty(flags);
        Assert.All(flags, static flag =>
        {
            Assert.Equal((null, TimeSpan.FromHours(36)), (flag.Set(WithDays), flag.Value));
            Assert.Equal((null, TimeSpan.FromHours(12)), (flag.Set("0.5d"), flag.Value));
            Assert.Equal((null, TimeSpan.FromDays(106_751)), (flag.Set("106751d"), flag.Value));
            Assert.All((string[])["106752d", "d", "1dd", "1D", "1 d"], text => Assert.NotNull(flag.Set(text)));
        });
    }

    [Theory]
    [MemberData(nameof(OfMember))]
    public void A_members_flag_and_variable_take_days_unless_etcd_has_them_and_then_say_what_to_write(string name)
    {
        FlagValues byVariable = new();
        EnvironmentVariables.Apply(new Dictionary<string, string> { [FlagTable.Find(name)!.Variable] = WithDays }, byVariable, NoLog.Instance);
        FlagValues byFlag = new();
        string? problem = FlagParser.Parse([$"--{name}={WithDays}"], byFlag).Problem;

        if (FlagsOfEtcd.Contains($"--{name}"))
        {
            Assert.Contains($"write {InHours}", Configuration.Refusal(byVariable)?.Message);
            Assert.Contains($"write {InHours}", problem ?? Configuration.Refusal(byFlag)?.Message);
        }
        else
        {
            Assert.Equal((null, InHours, InHours), (problem, byFlag.Text(name), byVariable.Text(name)));
        }
    }

    [Theory]
    [MemberData(nameof(OfMember))]
    public void A_file_and_a_host_take_days_and_older_members_get_hours(string name)
    {
        Flag flag = FlagTable.Find(name)!;
        FlagValues file = ConfigurationEdit.Read("tenet.yaml", EntriesFor(name, ConfigurationKeys.Top).First());
        IConfiguration host = new ConfigurationBuilder().AddInMemoryCollection([new(flag.Setting, WithDays)]).Build();

        Assert.Equal(InHours, file.Text(name));
        Assert.Equal(InHours, SectionValue.Read(flag, host.GetSection(flag.Setting)).Text);
        Assert.Equal(InHours, SharedSettings.Of(file).GetValueOrDefault(name, InHours));
        Assert.Contains($"\n{name}: \"{InHours}\"\n", ConfigurationWriter.Text(new Dictionary<string, string> { [name] = WithDays }, "/pki"));
    }

    [Fact]
    public void The_charts_schema_takes_days()
    {
        JsonElement archive = JsonElement.Parse(Read("packaging/helm/tenet/values.schema.json")).GetProperty("properties").GetProperty("archive");

        Assert.Matches(archive.GetProperty("properties").GetProperty("retention").GetProperty("pattern").GetString()!, WithDays);
    }

    /// <summary>Some keys of the file are in a section, and have another name than their flag.</summary>
    private static IEnumerable<string> EntriesFor(string flag, IEnumerable<ConfigurationKey> keys) =>
        keys.SelectMany(key => key.Flag?.Name == flag ? [$"{key.Name}: {WithDays}"] : EntriesFor(flag, key.Below).Select(entry => $"{key.Name}: {{{entry}}}"));

    private static string Read(string path) => File.ReadAllText(Path.Combine(SourceTree.Root, path));
}
