using System.Reflection;

namespace Tenet.Dev.Tests;

/// <summary>Which tests <c>dotnet test</c> chooses. This project is the example, because it has short and long ones.</summary>
[Trait("Run", "Long")]
public sealed class DotnetTestTests
{
    [LinuxTheory]
    [InlineData("", true, false)]
    [InlineData("--filter Run=Long", false, true)]
    [InlineData("--filter FullyQualifiedName~Tenet", true, true)]
    public async Task It_takes_the_short_tests_unless_a_filter_says_otherwise(string flags, bool hasShort, bool hasLong)
    {
        string configuration = typeof(DotnetTestTests).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
        string listed = (await Shell.RunAsync(SourceTree.Root, $"dotnet test tests/Tenet.Dev.Tests -c {configuration} --no-build --disable-build-servers --list-tests {flags}")).Succeeded();
        Assert.Equal(hasShort, listed.Contains($".{nameof(TableTests)}.", StringComparison.Ordinal));
        Assert.Equal(hasLong, listed.Contains($".{nameof(LongTests)}.", StringComparison.Ordinal));
    }

    [LinuxTheory]
    [InlineData("interop", "Tenet")]
    [InlineData("interop Lease", "Lease")]
    [InlineData("crash", "Crash")]
    [InlineData("cluster", "Clusters")]
    public async Task A_verb_that_runs_long_tests_gives_a_filter(string verb, string name)
    {
        using Checkout checkout = await Checkout.CreateAsync();
        string arguments = (await checkout.RunAsync($"printf '#!/bin/sh\\necho \"$@\"\\n' >~/bin/dotnet; ./dev {verb}")).Succeeded();
        Assert.Contains($"--filter FullyQualifiedName~{name}", arguments, StringComparison.Ordinal);
    }
}
