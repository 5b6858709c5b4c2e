using Tenet.App.Machines;
using Tenet.CommandLine;
using Tenet.Protocol.Tenetpb;

namespace Tenet.App.Setup;

/// <summary><c>tenet overrule</c>.</summary>
internal sealed class OverruleCommand(FlagSet flags, MemberRunner runMember)
{
    private readonly SetupFlags _setup = new(flags, isSetUp: true);

    public static Command Create(MemberRunner runMember)
    {
        Command command = new("overrule", "Starts a cluster again that has stopped for a restore, a take-over or give-up")
        {
            Description = """
                Starts a cluster again that has stopped for a restore, a take-over or tenet give-up.

                Run it on one machine of that cluster. The others follow at their next start, which systemd repeats every few seconds. The cluster
                never stops for the same cause again. If the other cluster still runs, both serve: end it first, with tenet give-up.
                """,
            Example = "tenet overrule",
            Group = CommandGroups.Machines,
        };
        command.Run = new OverruleCommand(command.Flags, runMember).RunAsync;
        return command;
    }

    private async Task<int> RunAsync(Invocation invocation)
    {
        using Installation installation = new(_setup);
        Machine machine = installation.OpenExisting();
        Verdict verdict = StoredVerdict.Read(machine.Files);
        if (verdict.Standing == Standing.Removed)
            throw new IOException($"a removal cannot be overruled: {verdict.Reason}");
        if (verdict.Standing == Standing.Superseded)
            await installation.ChangeAsync(() => Task.Run(() => Overrule(machine, verdict)));
        invocation.Console.Out.Line(verdict.Standing == Standing.Superseded
            ? "The verdict is overruled. The other machines of this cluster follow at their next start."
            : "This machine has no verdict to overrule.");
        return await new FirstStart(installation, _setup, invocation, runMember).RunAsync("");
    }

    /// <summary>The operator's word is durable before the verdict goes. Otherwise the next start could give it again.</summary>
    private static void Overrule(Machine machine, Verdict verdict)
    {
        if (verdict.Succession is { } cause)
            machine.GoOnBeside(cause.ClusterId, Beside.Kept);
        StoredVerdict.Write(machine.Files, Verdict.Member);
    }
}
