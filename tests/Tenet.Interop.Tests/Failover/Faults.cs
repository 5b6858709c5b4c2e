using Tenet.Interop.Tests.Field;

namespace Tenet.Interop.Tests.Failover;

/// <summary>Kills and freezes one member at a time. Every second fault meets the leader, and the next one begins when all counters work again.</summary>
internal sealed class Faults(Site site, StruckCluster cluster, IReadOnlyList<Counter> counters)
{
    /// <summary>
    /// In turn. Each outlasts an election timeout. Tenet.Client leaves a frozen member after about 3 s, and a member gives a call up after 7 s.
    /// </summary>
    private static readonly double[] FreezeSeconds = [2, 4, 2, 2.5, 4, 2, 8];

    private readonly List<Fault> _done = [];

    public IReadOnlyList<Fault> Done => _done;

    public async Task RunAsync(int count)
    {
        await AllWorkAsync(counters);
        StruckMember? stranger = cluster.Members.SingleOrDefault(member => member.Binary != cluster.Members[0].Binary);
        for (int number = 0; number < count; number++)
        {
            // Otherwise Tenet wins nearly every election.
            if (stranger is not null && number % 3 == 0)
                await cluster.MoveLeaderAsync(stranger);
            StruckMember leader = await cluster.LeaderAsync();
            StruckMember member = number % 2 == 0 ? leader : Random.Shared.GetItems([.. cluster.Members.Except([leader])], 1)[0];
            bool kills = number % 4 < 2;
            site.Note($"fault {number}: {member} {(kills ? "is killed" : "freezes")} while {leader} leads");
            DateTime began = DateTime.UtcNow;
            await (kills ? KillAsync(member) : FreezeAsync(member));
            _done.Add(new Fault(member, leader, kills, began, DateTime.UtcNow));
            await AllWorkAsync(counters);
        }
    }

    private static async Task AllWorkAsync(IEnumerable<Counter> wanted)
    {
        DateTime since = DateTime.UtcNow;
        foreach (Counter counter in wanted)
            await Eventually.TrueAsync($"{counter.Key} is written", _ => Task.FromResult(counter.HasWorkedSince(since)), Site.WaitMax);
    }

    private async Task KillAsync(StruckMember member)
    {
        Assert.False(member.Program.HasExited, $"{member} has ended by itself");
        await member.Program.KillAsync();
        await OthersWorkAsync(member, TimeSpan.Zero);
        await member.StartAsync();
    }

    private async Task FreezeAsync(StruckMember member)
    {
        await member.Program.PauseAsync();
        await OthersWorkAsync(member, TimeSpan.FromSeconds(FreezeSeconds[_done.Count(static fault => !fault.IsKill) % FreezeSeconds.Length]));
        await member.Program.ResumeAsync();
    }

    private async Task OthersWorkAsync(StruckMember struck, TimeSpan atLeast)
    {
        DateTime since = DateTime.UtcNow;
        await Task.WhenAll(AllWorkAsync(counters.Where(counter => counter.Member is not null && counter.Member != struck)), Task.Delay(atLeast));
        Assert.DoesNotContain(counters, counter => counter.Member == struck && counter.HasWorkedSince(since));
    }
}

internal sealed record Fault(StruckMember Member, StruckMember Leader, bool IsKill, DateTime Began, DateTime Ended)
{
    /// <summary>After a shorter freeze, a member has the time to finish its calls before their timeout of 7 s.</summary>
    private static readonly TimeSpan LongFreeze = TimeSpan.FromSeconds(5);

    /// <summary>Whether a call at this member may fail because of it.</summary>
    public bool Excuses(StruckMember? member, Call call) => member == Member && call.Began < Ended && call.Ended > Began && (IsKill || Ended - Began > LongFreeze);
}
