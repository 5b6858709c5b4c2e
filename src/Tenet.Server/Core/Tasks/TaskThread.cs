using Tenet.Server.Findings;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Threads;

namespace Tenet.Server.Tasks;

/// <summary>Background tasks that share a thread. They are added before the member's first turn, and run in that order.</summary>
/// <remarks>A member that runs on its log alone skips them, unless they say otherwise: they would take the stand-in for its database.</remarks>
internal sealed class TaskThread(LocalMember member, LoopShell shell, TaskFailures failures, bool hasDatabase)
{
    public LoopShell Shell { get; private set; } = shell;

    public WakeSignal Signal => Shell.Signal;

    public void Repeat(Chore chore, bool needsDatabase = true) => Add(new PeriodicTask(member, chore, failures, Signal), needsDatabase);

    /// <summary>Adds a loop that works in slices, or on demand. Whatever it throws stops the member.</summary>
    public void Add(ITurn loop, bool needsDatabase = true)
    {
        if (hasDatabase || !needsDatabase)
            Shell = Shell with { Turns = [.. Shell.Turns, loop] };
    }
}
