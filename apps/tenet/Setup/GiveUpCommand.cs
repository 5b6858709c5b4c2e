using System.Diagnostics;
using Tenet.App.Machines;
using Tenet.CommandLine;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Setup;

/// <summary><c>tenet give-up</c>. Its order travels as a succession does, so it also reaches a machine that is off now, and one overruling takes it back.</summary>
internal sealed class GiveUpCommand(FlagSet flags)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);

    private readonly SetupFlags _setup = new(flags, isSetUp: true, canStart: false);
    private readonly Flag<bool> _yes = flags.Switch("yes", 'y', false, "stop the machines. Without it, they are only listed");

    public static Command Create()
    {
        Command command = new("give-up", "Stops all machines of this machine's cluster, and keeps them stopped")
        {
            Description = """
                Stops all machines of this machine's cluster, and keeps them stopped.

                If tenetctl status reports second-cluster, run it on one machine of the cluster that you do not want. It needs no quorum, and
                deletes nothing. tenet overrule takes it back.
                """,
            Example = "tenet give-up --yes",
            Group = CommandGroups.Machines,
        };
        command.Run = new GiveUpCommand(command.Flags).RunAsync;
        return command;
    }

    private async Task<int> RunAsync(Invocation invocation)
    {
        using Installation installation = new(_setup);
        Machine machine = installation.OpenExisting();
        ClusterRecord record = machine.Files.Record ?? throw new IOException("this machine has no copy of its cluster's record. Run this on another one");
        if (!_yes.Value)
        {
            invocation.Console.Out.Write(string.Concat(record.Machines.Select(static one => $"Would stop {one.Name} at {one.PeerUrl}, unless it is in another cluster\n")));
            throw new IOException("nothing was stopped. To end this cluster, add --yes");
        }

        RecordedSuccession order = StoredVerdict.Read(machine.Files).Succession is { IsGivingUp: true } earlier ? earlier : new() { ClusterId = machine.Process, IsGivingUp = true };
        HashSet<string> reached = [];
        string[] running;
        for (Stopwatch waited = Stopwatch.StartNew(); ; await Task.Delay(Pause, invocation.Cancellation))
        {
            await installation.AsMemberAsync(() => Task.Run(() => Store(new PkiDirectory(machine.Files[""]), order)));
            running = await TellAsync(machine, record, order, invocation.Cancellation);
            reached.UnionWith(running);
            if (running.Length == 0 || waited.Elapsed > WaitMax)
                break;
        }

        foreach (RecordedMachine one in record.Machines.Where(one => !running.Contains(one.Name)))
        {
            bool isKnown = reached.Contains(one.Name) || one.Name == machine.Options.Member.Name;
            invocation.Console.Out.Line(isKnown ? $"{one.Name} is stopped." : $"{one.Name} does not answer for this cluster. If it is only off or cut off, run this command there too.");
        }

        return running.Length == 0 ? ExitCode.Success : throw new IOException($"these machines still run, perhaps with an older version: {string.Join(", ", running)}. Stop them");
    }

    /// <summary>A member that runs reads this within a second. It may change its record first, which ends the file.</summary>
    private static void Store(PkiDirectory files, RecordedSuccession order)
    {
        if (StoredVerdict.Read(files).Succession is not { IsGivingUp: true })
            StoredVerdict.Write(files, Verdict.Superseded(order));
    }

    /// <returns>The names of the machines that still run in this cluster.</returns>
    private static async Task<string[]> TellAsync(Machine machine, ClusterRecord record, RecordedSuccession order, CancellationToken cancellation)
    {
        JoinRequest request = new() { Machine = machine.Identity(), LastSuccession = record.Successions.LastId(), Heard = { order } };
        OtherMachines others = new(machine.Files, record, TimeProvider.System);
        async Task<string?> RunningAsync(RecordedMachine one)
        {
            bool runs = one.Name == machine.Options.Member.Name
                ? MachineLock.IsHeld(machine.Files[""])
                : (await others.AskAsync(one.PeerUrl, request, cancellation))?.Successions.LastId() == request.LastSuccession;
            return runs ? one.Name : null;
        }

        return [.. (await Task.WhenAll(record.Machines.Select(RunningAsync))).OfType<string>()];
    }
}
