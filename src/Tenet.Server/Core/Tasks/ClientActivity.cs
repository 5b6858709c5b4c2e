using Tenet.Server.Messages;

namespace Tenet.Server.Tasks;

/// <summary>Tells background work whether there is a client to slow down for: one that writes at any member, or reads at this one. For one thread.</summary>
internal sealed class ClientActivity(LocalMember member, IEngineView state)
{
    /// <summary>Callers who come more rarely meet one step of that work at most, however long it rests.</summary>
    private static readonly TimeSpan IdleAfter = TimeSpan.FromMilliseconds(100);

    private (ulong Applied, double Reads) _seen;
    private long _seenAt = member.Clock.GetTimestamp();

    public bool IsIdle()
    {
        long now = member.Clock.GetTimestamp();
        (ulong, double) counts = (state.AppliedIndex, member.Metrics.Store.Reads);
        if (counts != _seen)
            (_seen, _seenAt) = (counts, now);
        return member.Clock.GetElapsedTime(_seenAt, now) >= IdleAfter;
    }
}
