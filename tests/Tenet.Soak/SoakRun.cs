using Tenet.Foundation.Randomness;
using Tenet.Soak.Growth;
using Tenet.Soak.Load;
using Tenet.Soak.Machines;
using Tenet.Soak.Steps;

namespace Tenet.Soak;

/// <summary>One soak: it founds a cluster, starts the load, takes steps until the time is over, and checks.</summary>
internal sealed class SoakRun(TimeSpan length, ulong seed, string scratch, string results)
{
    private readonly SeededRandom _random = new(seed);

    public async Task RunAsync(CancellationToken stop)
    {
        Site site = await Site.FoundAsync(scratch, results);
        RunLog.Say($"seed {seed}, {length.TotalMinutes} min, {(await site.First.RunAsync("tenet", "--version")).ReplaceLineEndings("; ").TrimEnd(' ', ';')}");
        await using Application application = new(site, _random.Fork());
        await application.StartAsync();
        Faults faults = new(site, application, _random.Fork(), stop);
        Step[] steps = [.. faults.All, .. new OperatorTasks(site, application, stop).All];

        Sampler sampler = new(site, results);
        using CancellationTokenSource stopSampling = new();
        Task sampling = Task.Run(() => sampler.RunAsync(stopSampling.Token), stop);
        TimeSpan end = RunLog.Now + length;
        Machine leader = await site.WellAsync(stop);
        foreach (Step step in Rounds(steps).TakeWhile(_ => RunLog.Now < end))
            leader = await TakeAsync(step, leader);
        await stopSampling.CancelAsync();
        await sampling;
        GrowthReport growth = new(sampler.Samples);
        RunLog.Say(growth.Table());

        await TakeAsync(new("kill -9 of all", _ => faults.KillAsync(site.Machines)), leader);
        await application.StopAsync();
        await new FinalCheck(site, application).RunAsync();
        Judge(growth);

        async Task<Machine> TakeAsync(Step step, Machine leader)
        {
            RunLog.Say(step.Name);
            await step.RunAsync(leader);
            TimeSpan endedAt = RunLog.Now;
            await application.GoesOnAsync($"after {step.Name}", stop);
            await site.WellAsync(stop);
            RunLog.Say($"  well after {(RunLog.Now - endedAt).TotalSeconds:F0} s. The longest wait for a write was {application.Calls.TakeLongestGap().TotalSeconds:F1} s");

            // The preferred leader takes over in this time, if it is to.
            await Task.Delay(TimeSpan.FromSeconds(_random.Next(1, 12)), stop);
            return await site.WellAsync(stop);
        }
    }

    /// <summary>Each round has every step once.</summary>
    private IEnumerable<Step> Rounds(Step[] steps)
    {
        while (true)
        {
            foreach (Step step in steps.OrderBy(_ => _random.NextUInt64()))
                yield return step;
        }
    }

    private void Judge(GrowthReport growth)
    {
        if (length < GrowthReport.RunMin)
        {
            RunLog.Say($"growth is judged only in runs of {GrowthReport.RunMin.TotalMinutes} min or more");
            return;
        }

        string[] growing = [.. growth.Growing.Select(static gauge => $"{gauge.Name} of {gauge.Owner}")];
        SoakFailedException.ThrowUnless(growing.Length == 0, $"these have passed their bounds, or were still growing in the last third of the run: {string.Join(", ", growing)}");
        RunLog.Say("nothing grows without a bound");
    }
}
