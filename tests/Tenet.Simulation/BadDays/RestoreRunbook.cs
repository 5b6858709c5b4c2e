using Google.Protobuf;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Offline;
using Tenet.Offline.Output;
using Tenet.Offline.Snapshots;
using Tenet.Server;
using Tenet.Simulation.Archives;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.BadDays;

/// <summary>Restores a cluster from a snapshot file, with its usual token or a new one, and with the mistakes that operators make.</summary>
internal sealed class RestoreRunbook(Site site)
{
    private const string FilePath = "/snapshot.db";

    private string _token = site.World.Plan.ClusterToken;

    public void Once(bool oneByOne) => RestoreAll(Save(), oneByOne);

    public void Twice()
    {
        Backup backup = Save();
        RestoreAll(backup, site.Script.Chance(0.3));
        if (site.Script.Chance(0.7))
            site.AwaitWhole();
        site.Pass(0, 3);
        RestoreAll(backup, site.Script.Chance(0.6));
    }

    /// <summary>One member gets an older file. The operator notices later, and restores it again.</summary>
    public void WithOlderFile()
    {
        Backup older = Save();
        Backup backup = Save();
        List<SimMember> order = Begin(backup);
        SimMember odd = order[site.Script.Next(order.Count)];
        Restore(order, machine => machine == odd ? older : backup, site.Script.Chance(0.3));
        Correct(odd, backup);
    }

    /// <summary>One member is off or cut off during the restore, and comes back with its old disk.</summary>
    public void BesideOldDisk()
    {
        Backup backup = Save();
        List<SimMember> order = Begin(backup);
        SimMember odd = order[0];
        if (site.Script.Chance(0.6))
            site.CutOff(odd);
        else
            Site.PowerOff(odd);
        Restore(order[1..], _ => backup, site.Script.Chance(0.3));
        site.Pass(0, 5);
        site.Tell(odd, "comes back with its old disk");
        site.Promises.Trust(odd);
        site.World.Network.HealAll();
        Site.Start(odd);
        Correct(odd, backup);
    }

    private void Correct(SimMember odd, Backup backup)
    {
        site.Pass(3, 8);

        // Without this member, a majority of three needs the odd one.
        if (site.Script.Chance(0.5))
        {
            SimMember away = site.Shuffled(leaderLast: true).First(machine => machine != odd);
            site.Stop(away);
            site.Pass(2, 4);
            Site.Start(away);
        }

        Restore([odd], _ => backup, oneByOne: true);
    }

    /// <summary>Saves a snapshot, and lets the cluster write on.</summary>
    private Backup Save()
    {
        SimMember source = site.Shuffled()[0];
        Dictionary<ByteString, Promises.Promise> promised = site.Promises.Copy();
        byte[]? file = null;
        site.Insist("a snapshot", () => site.Serves(source) && (file = site.Await(() => site.Load.SnapshotAsync(source))) is not null);
        site.Pass(1, 3);
        return new Backup(file!, promised);
    }

    private void RestoreAll(Backup backup, bool oneByOne) => Restore(Begin(backup), _ => backup, oneByOne);

    private List<SimMember> Begin(Backup backup)
    {
        if (site.Script.Chance(0.3))
            _token += "-new";
        site.Promises.GoBackTo(backup.Promised, site.Roster);
        return site.Shuffled(leaderLast: site.Script.Chance(0.5));
    }

    private void Restore(List<SimMember> order, Func<SimMember, Backup> backupOf, bool oneByOne)
    {
        double gap = site.Script.Chance(0.6) ? 0.6 : 4;
        if (!oneByOne)
            site.Stop(order);
        foreach (SimMember machine in order)
        {
            site.Stop(machine);
            Prepare(machine, backupOf(machine));
            Site.Start(machine);
            site.Pass(0, gap);
            site.MayInterrupt();
        }
    }

    private void Prepare(SimMember machine, Backup backup)
    {
        machine.Options = machine.Options with { InitialClusterToken = _token };
        site.Configure(machine, InitialClusterState.New);
        if (site.Script.Chance(0.15))
            RunTool(machine, backup, site.Script.Next(1, 60));
        RunTool(machine, backup, 0);
        site.Promises.Trust(machine);
    }

    private void RunTool(SimMember machine, Backup backup, int powerCutIn)
    {
        site.DeleteData(machine);
        site.Tell(machine, $"is restored with token {_token}, from a file with {backup.Promised.Count} keys or more");
        SimFileSystem disk = machine.Disk;
        if (disk.FileExists(FilePath))
            disk.DeleteFile(FilePath);
        using (IFile file = disk.Open(FilePath, FileOpenMode.CreateNew, FileAccess.ReadWrite))
            file.Write(backup.File, 0);
        PowerCut cut = new(disk, powerCutIn, site.Script.Fork());
        disk.Faults = cut;
        try
        {
            RestoreOptions options = ClusterRestore.OptionsOf(machine, FilePath, site.World.Plan.Settings.WalSegmentBytes);
            new SnapshotRestore(disk, NoLog.Instance, NoProgress.Instance).RunAsync(options).GetAwaiter().GetResult();
        }
        catch (OfflineException refusal)
        {
            throw new StuckException($"a restore of {machine.Name} ({refusal.Message}: {string.Join(", ", disk.List(machine.Options.DataDirectory))})");
        }

        if (cut.Left is { } left)
            site.Exchange(machine, left, "loses power during the restore");
    }

    private sealed record Backup(byte[] File, Dictionary<ByteString, Promises.Promise> Promised);

    /// <summary>Keeps what a power cut before one operation would leave.</summary>
    private sealed class PowerCut(SimFileSystem disk, int at, SeededRandom random) : IDiskFaults
    {
        private int _operations;

        public SimFileSystem? Left { get; private set; }

        public void Before(in DiskEvent operation)
        {
            if (++_operations == at)
                Left = disk.Crash(random);
        }
    }
}
