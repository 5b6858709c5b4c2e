using Tenet.Foundation;
using Tenet.Server.Loops;
using Tenet.State.Watch;

namespace Tenet.Server.Tasks;

/// <summary>Serves watchers that are behind, watchers whose client reads again, and progress notifications.</summary>
internal sealed class WatchLoop(TimeProvider clock, WatchHub hub) : ITurn
{
    public string Name => "watch";

    public long WakeAt => hub.NextProgress is var next && next < TimeSpan.MaxValue ? clock.TimestampsOf(next) + 1 : long.MaxValue;

    public bool RunTurn()
    {
        bool worked = false;
        if (hub.HasRetriableVictims)
        {
            hub.RetryVictims();
            worked = true;
        }

        if (hub.HasUnsynced)
        {
            hub.RunCatchUp();
            worked = true;
        }

        TimeSpan now = clock.GetElapsedTime(0);
        if (now < hub.NextProgress)
            return worked;
        hub.RunProgress(now);
        return true;
    }
}
