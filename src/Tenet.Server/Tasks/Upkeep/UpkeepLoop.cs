using Tenet.Foundation;
using Tenet.Server.Loops;
using Tenet.Server.Messages;

namespace Tenet.Server.Tasks;

/// <summary>Starts a chore again and again, but never twice at a time. What the chore throws stops the member, as in any loop.</summary>
internal sealed class UpkeepLoop(LocalMember member, string name, Func<TimeSpan> interval, Func<Task> chore) : ITurn
{
    private Task _running = Task.CompletedTask;

    public string Name => name;

    public long WakeAt { get; private set; } = member.Clock.GetTimestamp();

    public bool RunTurn()
    {
        long now = member.Clock.GetTimestamp();
        if (now < WakeAt)
            return false;
        WakeAt = now + member.Clock.TimestampsOf(interval());
        if (!_running.IsCompleted || member.StoppingToken.IsCancellationRequested)
            return true;
        _running.GetAwaiter().GetResult();
        _running = chore();
        return true;
    }
}
