using Tenet.Server.Messages;
using Tenet.Server.Tasks;

namespace Tenet.Server.Features.Archive;

/// <summary>Asks for a member's first write as soon as it is worth keeping, so that a new cluster has its backup before the first period ends.</summary>
internal sealed class FirstWrite(ArchiveContext archive, Func<bool> isReady)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    private readonly LocalMember _member = archive.Member;
    private readonly TimeSpan _endsAt = archive.Member.Now + archive.Period;
    private bool _isOver;

    public Chore Chore => new("first archive write", static () => Poll, Look) { IsNeeded = () => !_isOver };

    private void Look()
    {
        bool asks = isReady();
        _isOver = asks || _member.Now > _endsAt;
        if (asks)
            archive.Status.RequestWrite();
    }
}
