namespace Tenet.Dev.Tests;

/// <summary>What <c>./dev long</c> remembers.</summary>
[Trait("Run", "Long")]
public sealed class LongTests
{
    [LinuxFact]
    public async Task A_job_runs_again_exactly_when_one_of_its_inputs_has_changed()
    {
        using Checkout checkout = await Checkout.CreateAsync();
        (string Change, string Ran)[] steps =
        [
            ("true", "ABC"),
            ("echo 1 >src/Lower/README.md; commit", ""),
            ("echo 1 >src/Lower/Code.cs", "A"),
            ("git checkout -q .", ""),
            ("touch src/Lower/New.cs", "A"),
            ("rm src/Lower/Code.cs", "A"),
            ("commit; git clone -q . ../other; cd ../other", ""),
            ("echo 1 >docs/page.txt", "B"),
            ("chmod +x docs/page.txt", "B"),
            ("echo 1 >tests/Tenet.A.Tests/Linked.cs", "AB"),
            ("echo newer >~/witness", "C"),
            ("sed -i 's/c-long 1s/& tests=Some/' tests/jobs.sh", "C"),
            ("echo 1 >global.json", "ABC"),
            ("export TENET_CLUSTER_ROUNDS=99", "ABC"),
        ];
        foreach ((string change, string ran) in steps)
            Assert.Equal((change, ran), (change, await checkout.RanAsync($"{change}; ./dev long")));
    }

    [LinuxFact]
    public async Task A_failure_withdraws_an_earlier_pass_and_comes_first_in_the_next_run()
    {
        using Checkout checkout = await Checkout.CreateAsync();
        Assert.Equal("C", await checkout.RanAsync("./dev long second"));
        Assert.Equal(1, (await checkout.RunAsync("echo 'result Failed' >~/C; ./dev long c-long --fresh")).ExitCode);
        Shell status = await checkout.RunAsync("./dev long --status");
        Assert.Equal((1, ""), (status.ExitCode, checkout.Ran));
        Assert.Matches("c-long +owed, and failed last time\n3 of 3 jobs are owed", status.Output);
        Assert.Equal("CAB", await checkout.RanAsync("rm ~/C; ./dev long; ./dev long --status"));
    }

    [LinuxFact]
    public async Task An_interrupted_run_ends_its_processes_and_loses_only_the_running_job()
    {
        using Checkout checkout = await Checkout.CreateAsync();
        await checkout.RanAsync("./dev long");
        // The child holds a lock for as long as it lives.
        Assert.Equal("AB", await checkout.RanAsync("""
            mkfifo ~/started
            echo 'flock ~/alive sh -c "echo >~/started; sleep 600" & wait' >~/B
            ./dev long --fresh &
            read <~/started
            kill $!
            wait $! || test $? = 130
            flock --timeout 60 ~/alive true
            """));
        Assert.Equal("BC", await checkout.RanAsync("rm ~/B; ./dev long"));
    }

    [LinuxFact]
    public async Task A_job_that_outlives_a_killed_run_keeps_the_next_run_waiting()
    {
        using Checkout checkout = await Checkout.CreateAsync();
        Shell run = await checkout.RunAsync("""
            mkfifo ~/started ~/finish
            echo 'echo >~/started; read <~/finish' >~/C
            setsid ./dev long second &
            read <~/started
            kill -9 -- -$!
            wait
            flock --nonblock artifacts/jobs.lock echo free || echo held
            echo >~/finish
            flock --timeout 60 artifacts/jobs.lock echo free
            """);
        Assert.EndsWith("held\nfree", run.Succeeded());
    }

    [LinuxTheory]
    [InlineData("rm docs/page.txt")]
    [InlineData("echo 1 >docs/page.txt; git checkout -q .")]
    public async Task A_pass_does_not_count_if_an_input_changed_during_the_run(string change)
    {
        using Checkout checkout = await Checkout.CreateAsync();
        await checkout.RanAsync($"echo '{change}; result Passed' >~/A; ./dev long");
        Assert.Equal("B", await checkout.RanAsync("git checkout -q .; ./dev long"));
    }

    [LinuxTheory]
    [InlineData("echo 1 >src/Lower/Code.cs; commit", "A")]
    [InlineData("rm docs/page.txt", "B")]
    [InlineData("touch README.md", "")]
    [InlineData("touch unknown", "")]
    [InlineData("mkdir tests/Tenet.C.Tests; echo 1 >tests/Tenet.C.Tests/New.cs", "C")]
    [InlineData("echo 1 >tests/Tenet.A.Tests/Linked.cs", "")]
    [InlineData("echo 1 >global.json", "ABC")]
    public async Task A_changed_file_chooses_the_jobs_of_its_area_that_read_it(string change, string ran)
    {
        using Checkout checkout = await Checkout.CreateAsync();
        Assert.Equal(ran, await checkout.RanAsync($"git clone -q . ../other; cd ../other; {change}; ./dev long --changed"));
    }

    [LinuxTheory]
    [InlineData("./dev long third", "neither an area (first second)")]
    [InlineData("./dev long --changed=nothing", "'nothing' is no commit")]
    [InlineData("rm ~/witness; ./dev long", "Run: ./dev tools witness")]
    [InlineData("echo 'long d 1s projects=A' >>tests/jobs.sh; ./dev long", "d has the unknown field 'projects=A'")]
    public async Task A_mistake_is_named_before_anything_runs(string script, string message)
    {
        using Checkout checkout = await Checkout.CreateAsync();
        Shell run = await checkout.RunAsync(script);
        Assert.Contains(message, run.Output);
        Assert.Equal((2, ""), (run.ExitCode, checkout.Ran));
    }
}
