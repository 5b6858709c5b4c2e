namespace Tenet.Dev.Tests;

/// <summary>When the gate, <c>./dev test</c>, <c>./dev quick</c> and <c>./dev stress</c> fail.</summary>
public sealed class VerdictTests
{
    [LinuxTheory]
    [InlineData("result Passed; result NotExecuted 'for a listed reason'", 0, "3 passed, 0 failed, 1 skipped")]
    [InlineData("result Passed; result NotExecuted 'needs a program'", 1, "3 passed, 1 failed, 0 skipped")]
    [InlineData("result Failed; exit 1", 1, "2 passed, 1 failed, 0 skipped")]
    [InlineData("result Passed; kill -9 $$", 1, "3 passed, 1 failed, 0 skipped")]
    [InlineData("result ${TENET_REWRITE:-Failed}", 1, "2 passed, 1 failed, 0 skipped")]
    [InlineData("true", 1, "2 passed, 1 failed, 0 skipped")]
    public async Task The_gate_installs_its_tools_runs_each_job_once_and_accepts_only_listed_skips(string tests, int exitCode, string sum)
    {
        using Checkout checkout = await Checkout.CreateAsync();
        Shell gate = await checkout.RunAsync($"cat >~/A <<'TESTS'\n{tests}\nTESTS\nTENET_REWRITE=Passed eng/jobs/main.sh gate");
        Assert.Equal((exitCode, sum, "ABC"), (gate.ExitCode, gate.LastLine, string.Concat(checkout.Ran.Order())));
        Assert.Equal("installed", (await checkout.RunAsync("cat ~/witness")).Output);
    }

    [LinuxFact]
    public async Task A_job_that_hangs_is_ended_and_fails()
    {
        using Checkout checkout = await Checkout.CreateAsync();
        Shell run = await checkout.RunAsync("echo 'sleep 600' >~/C; TENET_JOB_GRACE=0 ./dev long second");
        Assert.Contains("it did not end within three times its budget", run.Output);
        Assert.Equal(1, run.ExitCode);
    }

    [LinuxFact]
    public async Task The_test_command_installs_nothing_and_says_what_it_skipped()
    {
        using Checkout checkout = await Checkout.CreateAsync();
        Shell run = await checkout.RunAsync("""rm -rf ~/witness .git; echo 'result NotExecuted "needs a witness"' >~/C; ./dev test; test ! -e ~/witness""");
        Assert.Contains("skipped 1: needs a witness", run.Succeeded());
        Assert.Equal("2 passed, 0 failed, 1 skipped", run.LastLine);
    }

    [LinuxTheory]
    [InlineData("./dev test", "AC")]
    [InlineData("./dev test Some", "ABC")]
    [InlineData("TENET_PROGRAMS=~ ./dev test", "ABC")]
    [InlineData("eng/jobs/main.sh gate", "ABC")]
    public async Task Only_a_full_run_without_native_programs_skips_a_job_that_is_slow_without_them(string command, string ran)
    {
        using Checkout checkout = await Checkout.CreateAsync();
        Shell run = await checkout.RunAsync($"unset TENET_PROGRAMS; sed -i '/^gate b /s/$/ jit=slow/' tests/jobs.sh; {command}");
        Assert.Equal(ran == "AC", run.Succeeded().Contains("skipped the job b", StringComparison.Ordinal));
        Assert.Equal(ran, string.Concat(checkout.Ran.Order()));
    }

    [LinuxTheory]
    [InlineData("A Some", "Run!=Long&FullyQualifiedName~Some")]
    [InlineData("A --long", "Run=Long")]
    [InlineData("a-long", "Run=Long")]
    public async Task A_quick_run_has_long_tests_only_when_asked_and_fails_without_a_test(string arguments, string filter)
    {
        using Checkout checkout = await Checkout.CreateAsync();
        Shell run = await checkout.RunAsync($"mkdir -p artifacts/obj/Tenet.A.Tests; echo 'echo $4' >~/A; ./dev quick {arguments}");
        Assert.StartsWith($"{filter}\ndev: no test ran", run.Output);
        Assert.Equal(1, run.ExitCode);
    }

    [LinuxFact]
    public async Task Stress_finds_the_project_of_a_test_and_stops_at_the_first_failure()
    {
        using Checkout checkout = await Checkout.CreateAsync();
        Shell run = await checkout.RunAsync("""
            mkdir -p artifacts/obj/Tenet.B.Tests
            echo 'public void It_races()' >tests/Tenet.B.Tests/Race.cs
            echo 'result Passed; test $(wc -l <~/ran) != 3' >~/B
            ./dev stress It_races 5
            """);
        Assert.Equal((1, "Round 3 of 5 failed.", "BBB"), (run.ExitCode, run.LastLine, checkout.Ran));
    }
}
