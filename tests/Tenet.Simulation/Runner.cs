using System.Diagnostics;
using System.Globalization;
using Tenet.Simulation.Archives;
using Tenet.Simulation.BadDays;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Features;
using Tenet.Simulation.Installations;
using Tenet.Simulation.Planted;
using Tenet.Simulation.Worlds;
using Tenet.Simulation.Years;

namespace Tenet.Simulation;

/// <summary>Runs seeds: one with its trace, or many with a line now and then.</summary>
internal static class Runner
{
    private const string Usage = """
        usage: sim <count>                          runs the seeds 1 to count
               sim --seed N [--trace]               runs one seed; with --trace every event is printed
               sim --seeds A..B [--parallel P]      runs these, P (2 unless told) at a time
               … --planted NAME                     with one of the planted bugs
               … --damage                           with damage to data in every run, not only in a third
               … --archive                          with an archive in every run
               … --plain                            without features, gray faults, users, locks, large values, write IDs or a small budget
               … --stories                          stories of an archive instead: rivals, restored clusters, last writes
               … --compare                          bad days instead, each with and without healing and fast failover
               … --plans                            installations instead: members that found, join and restore by a plan
               … --days N                           the first N days of a year with upkeep instead
        The same seed gives the same hash on every run. Exit code 1 if a seed fails, if too few healings ended among the faults,
        if sound archives refuse too many times, if 70 seeds or more never met one of the counted situations,
        or if 2,000 seeds or more have a pair of features in fewer than 20.
        """;

    public static int Main(string[] args)
    {
        Queue<string> options = new(args);
        ulong first = 1;
        ulong last = 0;
        ulong days = 0;
        int parallel = 2;
        bool trace = false;
        bool verbose = false;
        bool stories = false;
        bool compares = false;
        bool plans = false;
        bool isPlain = false;
        Func<PlantedBug>? planted = null;
        Func<WorldPlan, WorldPlan>? change = null;
        while (options.TryDequeue(out string? option))
        {
            switch (option)
            {
                case "--seed" when options.TryDequeue(out string? text) && TryNumber(text, out first):
                    last = first;
                    verbose = true;
                    break;
                case "--seeds" when options.TryDequeue(out string? range) && range.Split("..") is [{ } from, { } to] && TryNumber(from, out first) && TryNumber(to, out last):
                    break;
                case "--parallel" when options.TryDequeue(out string? text) && TryNumber(text, out ulong count) && count > 0:
                    parallel = (int)count;
                    break;
                case "--planted" when options.TryDequeue(out string? name) && PlantedBugs.All.TryGetValue(name, out (Func<PlantedBug> Plant, string Checker) bug):
                    planted = bug.Plant;
                    break;
                case "--damage":
                    change = static plan => plan.WithDamage();
                    break;
                case "--archive":
                    change = static plan => plan with { Archive = ArchivePlan.Draw(plan.Seed) };
                    break;
                case "--plain":
                    isPlain = true;
                    break;
                case "--stories":
                    stories = true;
                    break;
                case "--compare":
                    compares = true;
                    break;
                case "--plans":
                    plans = true;
                    break;
                case "--days" when options.TryDequeue(out string? text) && TryNumber(text, out days):
                    break;
                case "--trace":
                    trace = true;
                    break;
                case "--verbose":
                    verbose = true;
                    break;
                case { } when TryNumber(option, out last):
                    break;
                default:
                    Console.Error.WriteLine(Usage);
                    return 2;
            }
        }

        if (last < first)
        {
            Console.Error.WriteLine(Usage);
            return 2;
        }

        Action<string>? echo = trace ? Console.WriteLine : null;
        WorldPlan Changed(WorldPlan plan) => change?.Invoke(plan) ?? plan;
        RunResult RunOne(ulong seed) => plans ? RunInstallation(seed, echo, planted)
            : days > 0 ? RunYear(seed, (int)days, echo)
            : compares ? Compare(seed, echo, planted)
            : stories ? RunStory(seed, echo, planted)
            : Run(seed, echo, planted, plan => Changed(isPlain ? plan.Plain() : plan));
        return RunMany(first, last, trace ? 1 : parallel, verbose, stories, RunOne) ? 0 : 1;
    }

    /// <summary>Runs one seed to its end, whatever that is.</summary>
    public static RunResult Run(ulong seed, Action<string>? echo = null, Func<PlantedBug>? planted = null, Func<WorldPlan, WorldPlan>? change = null)
    {
        var watch = Stopwatch.StartNew();
        WorldPlan plan = WorldPlan.DrawWithFeatures(seed);
        World world = new(change?.Invoke(plan) ?? plan, echo, planted);
        Exception? failure = FailureOf(world.Run);
        string line = string.Create(
            CultureInfo.InvariantCulture,
            $"seed {seed} hash {world.Trace.Hash:x16} {(failure is null ? "ok" : "FAILED")}: {world.Time.TotalSeconds:F1} s, {world.Trace.Count} events, "
            + $"{world.Turns} turns, {world.History.Operations.Count} calls, revision {world.HighestRevision}, in {watch.ElapsedMilliseconds} ms");
        string report = failure is null ? $"{world.Plan}" : $"{(echo is null ? world.Trace.Last() : "")}{world.Plan}\nlast decision: {world.Load.Caretaker.LastDecision}\n{failure}\n{line}\n";
        HealingChecker seen = world.Healings;
        HealingCounts healings = new(world.Plan.HasDamage ? 1 : 0, seen.Strikes, seen.NewDatabases, seen.Replacements, seen.AmongFaults, seen.ByHand, seen.IsStranded ? 1 : 0);
        return new RunResult(seed, world.Trace.Hash, failure, report, line, healings, CountsOf(world.Archive), world.Plan.Calls == CallPlan.Plain ? null : world.Calls)
        {
            Features = world.Plan.Features is null ? null : world.Features,
        };
    }

    /// <summary>Runs the story of one seed to its end, whatever that is.</summary>
    public static RunResult RunStory(ulong seed, Action<string>? echo = null, Func<PlantedBug>? planted = null)
    {
        var watch = Stopwatch.StartNew();
        ArchiveStory story = new(seed, echo, planted);
        Exception? failure = FailureOf(story.Run);
        string line = string.Create(
            CultureInfo.InvariantCulture,
            $"story {seed} hash {story.Trace.Hash:x16} {(failure is null ? "ok" : "FAILED")}: {TimeSpan.FromTicks(story.Now).TotalSeconds:F1} s, {story.Trace.Count} events, "
            + $"in {watch.ElapsedMilliseconds} ms");
        string report = failure is null ? $"{story.Plan}" : $"{(echo is null ? story.Trace.Last() : "")}{story.Plan}\n{failure}\n{line}\n";
        return new RunResult(seed, story.Trace.Hash, failure, report, line, default, CountsOf(story.Archive));
    }

    /// <summary>Runs the installation of one seed to its end, whatever that is.</summary>
    public static RunResult RunInstallation(ulong seed, Action<string>? echo = null, Func<PlantedBug>? planted = null)
    {
        var watch = Stopwatch.StartNew();
        InstallationStory story = new(seed, echo, planted);
        Exception? failure = FailureOf(story.Run);
        World world = story.World;
        string line = $"installation {seed} hash {world.Trace.Hash:x16} {(failure is null ? "ok" : "FAILED")}: {(int)world.Time.TotalSeconds} s, in {watch.ElapsedMilliseconds} ms";
        string report = $"{string.Join('\n', story.Steps)}\ninstallation {seed}: {world.Plan.Settings}\n{failure}";
        return new RunResult(seed, world.Trace.Hash, failure, report, line, default, new ArchiveCounts());
    }

    /// <summary>Runs the bad day of one seed twice, and compares. Only the shipped run gets the planted bug.</summary>
    public static RunResult Compare(ulong seed, Action<string>? echo = null, Func<PlantedBug>? planted = null)
    {
        var watch = Stopwatch.StartNew();
        DayPlan plan = new(seed);
        BadDay shipped = new(plan, isShipped: true, echo is null ? null : text => echo($"shipped {text}"), planted);
        BadDay plain = new(plan, isShipped: false, echo is null ? null : text => echo($"plain   {text}"), null);
        Exception? failure = FailureOf(shipped.Run) ?? FailureOf(plain.Run);
        Comparison comparison = new(shipped.Endings, plain.Endings);
        if ((comparison.Verdict() ?? shipped.Crash) is { } violation)
            failure ??= new CheckFailedException(violation);
        ulong hash = shipped.World.Trace.Hash * 31 + plain.World.Trace.Hash;
        static string Summary(BadDay day) => $"{string.Join(", ", day.Endings.Select(static ending => ending.Recovery))} after {(int)day.World.Time.TotalSeconds} s";
        string line = $"day {seed} hash {hash:x16} {(failure is null ? "ok" : "FAILED")}: shipped {Summary(shipped)}; plain {Summary(plain)}; in {watch.ElapsedMilliseconds} ms";
        string report = failure is null ? $"{plan}" : $"{string.Join('\n', shipped.Steps)}\n{plan}\n{failure}";
        return new RunResult(seed, hash, failure, report, line, default, new ArchiveCounts()) { Comparison = comparison };
    }

    private static RunResult RunYear(ulong seed, int days, Action<string>? echo)
    {
        Year year = new(seed, hasUpkeep: true, echo);
        Exception? failure = FailureOf(() => year.Run(days));
        if (year.UnexplainedFailures.FirstOrDefault() is { } write)
            failure ??= new SimulationFailedException($"a write has failed without a fault, at {write}");
        return new RunResult(seed, 0, failure, $"{failure}", $"year {seed} {(failure is null ? "ok" : "FAILED")}: {year}", default, new ArchiveCounts());
    }

    /// <summary>The caller's context is set aside, so that nothing of a world continues on it.</summary>
    private static Exception? FailureOf(Action run)
    {
        SynchronizationContext? before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            run();
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(before);
        }
    }

    private static ArchiveCounts CountsOf(SimArchive? archive)
    {
        archive?.Counts.Add(ArchiveEvent.Runs);
        return archive?.Counts ?? new ArchiveCounts();
    }

    /// <returns>True if all pass, with enough healings, few refused times, every counted situation, and every pair of features.</returns>
    private static bool RunMany(ulong first, ulong last, int parallel, bool verbose, bool areStories, Func<ulong, RunResult> run)
    {
        var watch = Stopwatch.StartNew();
        Lock output = new();
        using IEnumerator<ulong> seeds = DamageFirst(first, last).GetEnumerator();
        SortedSet<ulong> failed = new();
        ulong done = 0;
        long told = 0;
        HealingCounts healings = default;
        ArchiveCounts archives = new();
        CallCounts calls = new();
        FeatureCounts features = new();
        List<Comparison> days = [];

        void Work()
        {
            while (true)
            {
                ulong seed;
                lock (output)
                {
                    if (!seeds.MoveNext())
                        return;
                    seed = seeds.Current;
                }

                RunResult result = run(seed);
                lock (output)
                {
                    done++;
                    healings = healings.Plus(result.Healings);
                    archives.Add(result.Archive);
                    calls.AddRun(result.Calls);
                    features.AddRun(result.Features);
                    if (result.Comparison is { } day)
                        days.Add(day);
                    if (verbose || result.Failure is not null)
                        Console.WriteLine($"{result.Report}\n{result.Line}");
                    if (result.Failure is not null)
                        failed.Add(seed);
                    if (watch.ElapsedMilliseconds - told < 10_000)
                        continue;
                    told = watch.ElapsedMilliseconds;
                    Console.WriteLine($"{done} of {last - first + 1} seeds, {failed.Count} failed, {told / 1000} s");
                }
            }
        }

        Thread[] threads = [.. Enumerable.Range(0, parallel).Select(_ => new Thread(Work))];
        foreach (Thread thread in threads)
            thread.Start();
        foreach (Thread thread in threads)
            thread.Join();
        Console.WriteLine($"seeds {first} to {last}: {failed.Count} failed in {watch.Elapsed.TotalSeconds:F0} s{(failed.Count > 0 ? $": {string.Join(' ', failed)}" : "")}");
        if (days.Count == 0)
            Console.WriteLine($"{healings}{(healings.AreTooFew ? ": too few" : "")}");
        if (days.Count > 1)
            Console.Write(Comparison.Table(days));
        if (archives[ArchiveEvent.Runs] > 0)
            Console.WriteLine($"{archives}{(archives.RefuseTooMuch(areStories) ? ": too many times are refused" : "")}");
        if (calls.Runs > 0)
            Console.WriteLine(calls);
        if (features.Runs > 0)
            Console.WriteLine(features);
        return failed.Count == 0 && calls.Missing.Count == 0 && features is { Missing: [], LacksPair: false } && !healings.AreTooFew && !archives.RefuseTooMuch(areStories);
    }

    /// <summary>The seeds with damage to data come first, because a long run should show its failures early, and most are among them.</summary>
    private static IEnumerable<ulong> DamageFirst(ulong first, ulong last)
    {
        IEnumerable<ulong> all = Enumerable.Sequence(first, last, 1UL);
        return all.Where(static seed => WorldPlan.Draw(seed).HasDamage).Concat(all.Where(static seed => !WorldPlan.Draw(seed).HasDamage));
    }

    private static bool TryNumber(string text, out ulong number) => ulong.TryParse(text, CultureInfo.InvariantCulture, out number);
}
