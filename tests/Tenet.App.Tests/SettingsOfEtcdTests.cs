using System.Runtime.CompilerServices;
using Tenet.App.CommandLine;
using Tenet.Hosting.Settings;

namespace Tenet.App.Tests;

/// <summary>An unknown flag or key stops Tenet, so it must know all those of every etcd that it replaces.</summary>
public sealed class SettingsOfEtcdTests
{
    private static readonly ILookup<bool, string> ByIsFlag = File.ReadLines(ListPath())
        .Where(static line => !line.StartsWith('#'))
        .SelectMany(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .ToLookup(static name => name.StartsWith("--", StringComparison.Ordinal));

    [Fact]
    public void Every_flag_of_3_5_and_3_6_and_3_7_is_known()
    {
        Assert.NotEmpty(ByIsFlag[true]);
        Assert.Empty(ByIsFlag[true].Except(FlagTable.All.Select(static flag => $"--{flag.Name}")));
    }

    [Fact]
    public void Every_key_of_3_5_and_3_6_and_3_7_is_known()
    {
        Assert.NotEmpty(ByIsFlag[false]);
        Assert.Empty(ByIsFlag[false].Except(Paths(ConfigurationKeys.Top, "")));
    }

    private static IEnumerable<string> Paths(IEnumerable<ConfigurationKey> keys, string prefix) =>
        keys.SelectMany(key => Paths(key.Below, $"{prefix}{key.Name}.").Append(prefix + key.Name));

    private static string ListPath([CallerFilePath] string here = "") => Path.Combine(Path.GetDirectoryName(here)!, "settings-of-etcd.txt");
}
