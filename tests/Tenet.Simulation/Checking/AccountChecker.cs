using System.Runtime.CompilerServices;
using Tenet.Protocol.Accounting;
using Tenet.Simulation.Worlds;
using Tenet.State.Mvcc;

namespace Tenet.Simulation.Checking;

/// <summary>Every charge is given back, and no call leaves a revision pinned.</summary>
internal static class AccountChecker
{
    /// <summary>Checks a call before its account is ended. That would give everything back, and so hide a charge that grows in a long stream.</summary>
    /// <param name="server">Its member.</param>
    /// <param name="call">Its account.</param>
    /// <param name="isComplete">False after a failure, which may leave its charges to the end of the account.</param>
    public static void HandlerEnded(SimProcess server, CallAccount call, bool isComplete)
    {
        if (server.IsOver)
            return;

        // Space reserves once, for its scan and its answer, and leaves that to the end of the call.
        if (isComplete && call.Method != "/tenetpb.Usage/Space" ? call.Held != 0 : call.Held < 0)
            Fail(server, $"{call.Method} ends with {call.Held} bytes on its account");
        if (ViewsOf(server).Find(view => view.Reader == call) is { } left)
            Fail(server, $"{call.Method} ends with revision {left.Revision} pinned");
    }

    /// <summary>Checks a member after all clients have gone.</summary>
    public static void ClientsGone(SimProcess server)
    {
        UsageLedger usage = server.Usage;
        if (usage is not { Budget: { Held: 0, Waiting: 0 }, ConnectedCallers: 0 })
            Fail(server, $"without clients, {usage.ConnectedCallers} callers hold {usage.Budget.Held} bytes, and {usage.Budget.Waiting} calls wait for memory");
        if (ViewsOf(server) is [var left, ..])
            Fail(server, $"without clients, revision {left.Revision} is pinned");
    }

    private static List<PinnedView> ViewsOf(SimProcess server) => PinsOf(server.Member!.Engine.Data.Store).ViewsBefore(long.MaxValue);

    private static void Fail(SimProcess server, string problem) => server.World.Fail(new Violation(CheckerNames.Accounts, $"{server.Machine.Name}: {problem}"));

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_pins")]
    private static extern ref RevisionPins PinsOf(MvccStore store);
}
