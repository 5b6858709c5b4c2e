using System.Globalization;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Interop.Tests.Clusters;
using Tenet.Orleans.Tests.Silos;
using Xunit.Abstractions;
using Cluster = Tenet.Interop.Tests.Clusters.Cluster;

namespace Tenet.Interop.Tests.Client;

/// <summary>All members are restarted, one after another: first in order, then by kill.</summary>
public sealed class RollingRestartTests(ITestOutputHelper output)
{
    [InteropTheory]
    [InlineData(Composition.TTT)]
    [InlineData(Composition.NNN)]
    [Trait("Run", "Long")]
    public Task Settings_locks_leaders_and_silos_notice_nothing_of_a_rolling_restart(string composition) =>
        Cluster.RunAsync(new ClusterSettings(), Composition.Programs(composition), async cluster =>
        {
            TenetClient Client() => new([.. cluster.Members.Select(static member => member.ClientUrl)]);

            await using TenetClient client = Client();
            await client.Kv.PutAsync(BusyProgram.Prefix + "Step", "0");
            await using BusyProgram one = await BusyProgram.StartAsync(Client(), "one");
            await using BusyProgram other = await BusyProgram.StartAsync(Client(), "other");
            BusyProgram[] programs = [one, other];
            TableVersion silos = (await one.Silo.MembershipAsync()).Version;
            await using HeldLock kept = await client.Locks.AcquireAsync("kept");
            using CancellationTokenSource stop = new();
            Task<long> writing = WriteAsync(client, stop.Token);
            int grain = 0;

            async Task GoesOnAsync()
            {
                int[] seen = [.. programs.SelectMany(static program => new[] { program.Changes.Count, program.Settings.Count, program.Holdings.Count })];
                foreach (BusyProgram program in programs)
                    await program.Silo.Grains.GetGrain<ICounterGrain>((grain++).ToString(CultureInfo.InvariantCulture)).WhereAsync();
                await Eventually.TrueAsync("both programs see changes and take turns", () => programs
                    .SelectMany(static program => new[] { program.Changes.Count, program.Settings.Count, program.Holdings.Count }).Zip(seen).All(static pair => pair.First > pair.Second + 3));
            }

            await GoesOnAsync();
            foreach (bool kill in new[] { false, true })
            {
                foreach (ClusterMember member in cluster.Members)
                {
                    await (kill ? member.Program.KillAsync() : Cluster.StopAsync(member));
                    await GoesOnAsync();
                    await member.RestartAsync();
                    await cluster.LeaderAsync();
                    await GoesOnAsync();
                }
            }

            await stop.CancelAsync();
            List<string> history = await HistoryAsync(client, await writing);
            foreach (BusyProgram program in programs)
            {
                await Eventually.TrueAsync("the last change is seen", () => program.Changes.Count >= history.Count && program.Settings.Last() == history[^1].Split(' ')[^1]);
                await program.StopAsync();
                Assert.Equal(history, program.Changes);
                // Changes that follow each other quickly may be told at once.
                int[] steps = [.. program.Settings.Select(static step => int.Parse(step!, CultureInfo.InvariantCulture))];
                Assert.Equal(steps.Distinct().Order(), steps);
            }

            Holding[] holdings = [.. programs.SelectMany(static program => program.Holdings).OrderBy(static holding => holding.FencingRevision)];
            Assert.DoesNotContain(holdings, static holding => holding.WasLost);
            Assert.True(kept.IsHeld);
            foreach (IGrouping<string, Holding> turns in holdings.GroupBy(static holding => holding.What))
                Assert.All(turns.Zip(turns.Skip(1)), static pair => Assert.True(pair.First.FencingRevision < pair.Second.FencingRevision && pair.First.Until < pair.Second.Since, $"{pair}"));
            Assert.Equal(silos.Version, (await one.Silo.MembershipAsync()).Version.Version);
            output.WriteLine($"{history.Count} changes, {holdings.Length} turns, {grain} new grains");
        });

    /// <summary>Counts up; the revision of the last step. A step whose member ended before it answered is left as it is.</summary>
    private static async Task<long> WriteAsync(TenetClient client, CancellationToken stop)
    {
        long last = 0;
        for (int step = 1; !stop.IsCancellationRequested || last == 0; step++)
        {
            try
            {
                last = (await client.Kv.PutAsync(BusyProgram.Prefix + "Step", step.ToString(CultureInfo.InvariantCulture), cancellation: CancellationToken.None)).Revision;
            }
            catch (CallException)
            {
                last = 0;
            }

            await Task.Delay(10, CancellationToken.None);
        }

        return last;
    }

    /// <summary>All changes up to a revision, as the cluster tells them afterwards.</summary>
    private static async Task<List<string>> HistoryAsync(TenetClient client, long last)
    {
        List<string> history = [];
        await foreach (WatchEvent change in client.Watch.EventsAsync(KeyRange.Prefix(BusyProgram.Prefix), new WatchOptions { StartRevision = 1 }))
        {
            history.Add(BusyProgram.Line(change));
            if (change.Item.ModRevision == last)
                break;
        }

        return history;
    }
}
