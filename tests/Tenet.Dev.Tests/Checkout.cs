namespace Tenet.Dev.Tests;

/// <summary>
/// A repository with the real <c>./dev</c>, three jobs in each tier, and a home of its own. A script stands in for <c>dotnet</c>: it notes its calls, and the
/// tests of a project do what the file <c>~/NAME</c> says.
/// </summary>
internal sealed class Checkout : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public static async Task<Checkout> CreateAsync()
    {
        Checkout checkout = new();
        (await Shell.RunAsync(checkout._directory.Path, $$"""
            mkdir -p bin repo/{.ci,eng,bench,docs,src/{Upper,Lower},tests/Tenet.{A,B,C}.Tests}
            cat >bin/dotnet <<'STANDIN'
            #!/usr/bin/env bash
            [[ $1 == test ]] || exit 0
            results=$6 name=$(basename "$2" | cut -d. -f2)
            result() { echo "<UnitTestResult testName=\"$name.$1\" duration=\"00:00:00.1\" outcome=\"$1\"><Message>$2</Message>" >>"$results/a.trx"; }
            echo "$name" >>~/ran
            if [[ -e ~/$name ]]; then source ~/"$name"; else result Passed; fi
            STANDIN
            touch witness ran
            cd repo
            cp '{{SourceTree.Root}}/dev' .
            cp -r '{{SourceTree.Root}}/eng/jobs' eng
            printf '#!/bin/sh\necho installed >~/witness\n' >eng/get-witness.sh
            chmod +x ../bin/dotnet eng/get-witness.sh
            echo artifacts/ >.gitignore
            echo 'a listed reason' >.ci/allowed-skips
            echo '<ProjectReference Include="../../src/Upper/Upper.csproj" />' >tests/Tenet.A.Tests/A.csproj
            echo '<ProjectReference Include="../Lower/Lower.csproj" />' >src/Upper/Upper.csproj
            echo '<Compile Include="../Tenet.A.Tests/Linked.cs" />' >tests/Tenet.B.Tests/B.csproj
            touch global.json src/Lower/Code.cs docs/page.txt tests/Tenet.A.Tests/Linked.cs
            cat >tests/jobs.sh <<'TABLE'
            build_budget=9
            tool witness ~/witness
            area first src docs tests/Tenet.B.Tests
            gate a 3s project=A
            gate b 2s project=B reads='*.md'
            gate c 1s project=C needs=witness
            long a-long 3s project=A alone=yes
            long b-long 2s project=B alone=yes reads=docs/page.txt
            area second tests/Tenet.{A,C}.Tests
            long c-long 1s project=C alone=yes needs=witness
            TABLE
            """)).Succeeded();
        (await checkout.RunAsync("git init -q; commit")).Succeeded();
        return checkout;
    }

    /// <summary>The projects whose tests the last script started, in order.</summary>
    public string Ran => string.Concat(File.ReadLines(_directory["ran"]));

    public Task<Shell> RunAsync(string script) => Shell.RunAsync(_directory["repo"], $$"""
        export HOME='{{_directory.Path}}' PATH='{{_directory["bin"]}}':$PATH
        commit() { git add -A && git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m change; }
        : >~/ran
        {{script}}
        """);

    /// <summary>Runs a script that must succeed, and returns <see cref="Ran"/>.</summary>
    public async Task<string> RanAsync(string script)
    {
        (await RunAsync(script)).Succeeded();
        return Ran;
    }

    public void Dispose() => _directory.Dispose();
}
