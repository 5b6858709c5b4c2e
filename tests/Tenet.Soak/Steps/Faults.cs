using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Soak.Load;
using Tenet.Soak.Machines;

namespace Tenet.Soak.Steps;

/// <summary>The faults. While one of them leaves a healthy majority, writes must go on.</summary>
internal sealed class Faults(Site site, Application application, SeededRandom random, CancellationToken stop)
{
    /// <summary>A member that was damaged three times within an hour asks for a person.</summary>
    private static readonly TimeSpan s_betweenDamage = TimeSpan.FromMinutes(31);

    private readonly Dictionary<Machine, TimeSpan> _damagedAt = [];

    public IEnumerable<Step> All =>
    [
        new("a restart", _ => RestartAsync(Restartable(), "TERM")),
        new("kill -9", _ => RestartAsync(Restartable(), "KILL")),
        new("kill -9 of the leader", KillLeaderAsync),
        new("kill -9 of a majority", _ => KillAsync(site.Voters.Skip(1))),
        new("a lost disk", _ => LoseDiskAsync(Restartable())),
        new("the leader is cut off", leader => DropAsync(leader, "")),
        new("the standby is cut off", _ => DropAsync(site.Standby, "")),
        new("a voter hears only clients", _ => DropAsync(Voter(), $"ip saddr != {site.AddressOfClients}")),
        new("the leader's peer port is closed", leader => DropAsync(leader, "tcp dport 2380")),
        new("one link is down", leader => DropAsync(leader, $"ip saddr {Follower(leader).Address}")),
        new("a voter loses a tenth of its packets", _ => DropAsync(Voter(), "numgen random mod 10 0")),
        new("the leader is paused", PauseAsync),
        new("a voter is paused", _ => PauseAsync(Voter())),
        new("the leader's disk hangs", leader => HangAsync(leader.Disk)),
        new("a follower's disk hangs", leader => HangAsync(Follower(leader).Disk)),
        new("the archive hangs", _ => HangAsync(site.Share)),
        new("bits rot in a database", _ => RotAsync()),
        new("readers of large lists stall", _ => StallReadersAsync()),
    ];

    /// <summary>Kills these members at once, and starts them again.</summary>
    public async Task KillAsync(IEnumerable<Machine> machines)
    {
        await Task.WhenAll(machines.Select(static machine => machine.StopAsync("KILL")));
        await Task.Delay(TimeSpan.FromSeconds(random.Next(1, 8)), stop);
        foreach (Machine machine in machines)
            machine.Start();
    }

    private Machine Voter() => site.Voters[random.Next(3)];

    private Machine Restartable() => site.Voters[random.Next(1, 3)];

    private Machine Follower(Machine leader) => site.Voters.Where(voter => voter != leader).ElementAt(random.Next(2));

    private async Task RestartAsync(Machine machine, string signal)
    {
        await machine.StopAsync(signal);
        await LastAsync(machine);
        machine.Start();
    }

    private async Task KillLeaderAsync(Machine leader)
    {
        Machine next = Restartable();
        if (leader != next)
            await leader.CtlAsync("move-leader", next.Name);
        await RestartAsync(next, "KILL");
    }

    private async Task LoseDiskAsync(Machine machine)
    {
        await machine.StopAsync("KILL");
        Directory.Delete(Path.Combine(machine.DataDirectory, "member"), recursive: true);
        machine.Start();
        await LastAsync(machine);
    }

    private Task DropAsync(Machine machine, string packets) => DuringAsync(machine, machine.DropAsync(packets), machine.DropNothingAsync);

    private Task PauseAsync(Machine machine) => DuringAsync(machine, machine.SignalAsync("STOP"), () => machine.SignalAsync("CONT"));

    private Task HangAsync(Volume volume) => DuringAsync(Path.GetFileName(volume.Path), volume.FreezeAsync(), volume.ThawAsync);

    /// <summary>Flips bits in the file of a running member. A client then reads from that member, and its answer is checked like any other.</summary>
    private async Task RotAsync()
    {
        double[] places = [.. Enumerable.Range(0, 20).Select(_ => random.NextDouble())];
        Machine? machine = site.Voters.Skip(1).FirstOrDefault(voter => !_damagedAt.TryGetValue(voter, out TimeSpan at) || RunLog.Now - at > s_betweenDamage);
        RunLog.Say($"  {machine?.Name ?? "left out, because both members were damaged within the last half hour"}");
        if (machine is null)
            return;
        _damagedAt[machine] = RunLog.Now;

        // FileStream would ask for the lock that the member holds.
        string file = Path.Combine(machine.DataDirectory, "member", "snap", "db");
        foreach (long offset in places.Select(place => 8192 + (long)(place * (new FileInfo(file).Length - 8192))))
            await Shell.RunAsync($"printf 'rot' | dd of='{file}' bs=1 seek={offset} conv=notrunc status=none");
        await application.Calls.MakeAsync(application.Client.At(machine.Endpoint), KvMethods.Range, Application.Ballast);

        // This reads all of the file, so the member heals now, and not during the next fault.
        await machine.TryAsync("tenetctl", "endpoint", "hashkv");
    }

    /// <summary>Together they ask for more than a member's memory limit.</summary>
    private async Task StallReadersAsync()
    {
        Machine machine = Voter();
        using CancellationTokenSource end = new();
        Task readers = Task.WhenAll(Enumerable.Range(0, 12).Select(async _ =>
        {
            await foreach (RangeStreamResponse piece in application.Client.At(machine.Endpoint).ServerStreamAsync(KvMethods.RangeStream, Application.Ballast, CallOptions.None, end.Token))
                await Task.Delay(Timeout.Infinite, end.Token);
        }));
        await DuringAsync(machine, Task.CompletedTask, end.CancelAsync);
        await readers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task DuringAsync(object victim, Task strike, Func<Task> lift)
    {
        await strike;
        try
        {
            await LastAsync(victim);
        }
        finally
        {
            await lift();
        }
    }

    private async Task LastAsync(object victim)
    {
        int seconds = random.Next(2, 25);
        RunLog.Say($"  {victim}, for {seconds} s");
        await Task.Delay(TimeSpan.FromSeconds(seconds), stop);
        await application.GoesOnAsync("during the fault", stop);
    }
}
