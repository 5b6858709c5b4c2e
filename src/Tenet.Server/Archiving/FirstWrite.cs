using Tenet.Server.Loops;
using Tenet.Server.Messages;

namespace Tenet.Server.Archiving;

/// <summary>Asks for a member's first write as soon as it is worth keeping, so that a new cluster has its backup before the first period ends.</summary>
internal sealed class FirstWrite(ArchiveContext archive, Func<bool> isReady) : ITurn
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    private readonly LocalMember _member = archive.Member;
    private readonly TimeSpan _endsAt = archive.Member.Now + archive.Period;

    public string Name => "first archive write";

    public long WakeAt { get; private set; } = archive.Member.Clock.GetTimestamp();

    public bool RunTurn()
    {
        long now = _member.Clock.GetTimestamp();
        if (now < WakeAt)
            return false;
        bool asks = isReady();
        WakeAt = asks || _member.Now > _endsAt ? long.MaxValue : now + _member.Clock.TimestampsOf(Poll);
        if (asks)
            archive.Status.RequestWrite();
        return asks;
    }
}
