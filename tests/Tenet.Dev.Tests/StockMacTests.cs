namespace Tenet.Dev.Tests;

/// <summary>
/// <c>./dev</c> on a machine with an old bash and without GNU's tools. dash stands for bash 3.2: it has POSIX's language, and none of the later additions of bash.
/// </summary>
public sealed class StockMacTests
{
    /// <summary>A directory for PATH with only a <c>dotnet</c>, which prints its directory and arguments.</summary>
    private const string Bare = """
        mkdir ~/bare
        printf '#!/bin/sh\necho "$PWD"\nprintf "[%%s]" "$@"\n' >~/bare/dotnet
        chmod +x ~/bare/dotnet

        """;

    [LinuxTheory]
    [InlineData("/bin/dash", "run", "tenet", "")]
    [InlineData("/bin/dash", "ctl put 'a key' ''", "tenetctl", "[put][a key][]")]
    [InlineData("BASH_COMPAT=3.2 $BASH", "run --name 'a b'", "tenet", "[--name][a b]")]
    [InlineData("BASH_COMPAT=3.2 $BASH", "ctl", "tenetctl", "")]
    public async Task Run_and_ctl_need_only_a_shell_and_dotnet(string shell, string command, string program, string arguments)
    {
        using Checkout checkout = await Checkout.CreateAsync();
        string output = (await checkout.RunAsync($"{Bare}cd docs; PATH=~/bare {shell} ../dev {command} | sed \"s|$HOME|~|\"")).Succeeded();
        Assert.Equal($"dev: building {program} for the first time\n~/repo/docs\n[~/repo/artifacts/bin/{program}/quick/{program}.dll]{arguments}", output);
    }

    [LinuxTheory]
    [InlineData("run")]
    [InlineData("ctl")]
    [InlineData("test")]
    public async Task Without_the_SDK_it_says_so(string verb)
    {
        using Checkout checkout = await Checkout.CreateAsync();
        Assert.Equal(new Shell(2, "dev: dotnet is not in PATH. Install the .NET 11 SDK"), await checkout.RunAsync($"PATH=/none /bin/dash dev {verb}"));
    }

    [LinuxTheory]
    [InlineData("rm flock", "flock (util-linux)")]
    [InlineData("rm awk", "awk")]
    [InlineData("rm timeout", "GNU coreutils")]
    [InlineData("replace timeout 'echo BusyBox v1.37.0; exit 1'", "GNU coreutils")]
    [InlineData("replace find 'echo find: illegal option >&2; exit 1'", "GNU findutils")]
    [InlineData("replace sed 'echo This is not GNU sed version 4.0'", "GNU sed")]
    [InlineData("replace bash 'echo 3.2.57'", "bash 4.4 or newer")]
    [InlineData("replace bash 'echo 4.3.48'", "bash 4.4 or newer")]
    [InlineData("rm flock timeout", "flock (util-linux)\n  GNU coreutils")]
    public async Task Test_says_what_it_lacks_and_that_dotnet_test_works(string change, string lacking)
    {
        using Checkout checkout = await Checkout.CreateAsync();
        Shell ended = await checkout.RunAsync($$"""
            {{Bare}}
            replace() { rm "$1"; printf '#!/bin/sh\n%s\n' "$2" >"$1"; chmod +x "$1"; }
            for tool in bash flock awk timeout find sed; do ln -s "$(command -v $tool)" ~/bare; done
            (cd ~/bare; {{change}})
            PATH=~/bare /bin/dash dev test
            """);

        Assert.Equal(2, ended.ExitCode);
        Assert.StartsWith($"dev: ./dev test needs what this machine lacks:\n  {lacking}\n`dotnet test` works", ended.Output, StringComparison.Ordinal);
    }
}
