using Tenet.Foundation;
using Tenet.Server.Healing;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Tasks;
using Tenet.State.Members;

namespace Tenet.Server.Features.Repair;

/// <summary>
/// Gives away the leadership of a member with a damaged database, if it does not serve or if a follower needs that database. Such a member may have to
/// win an election, because it has the longest log. Without a sound successor, it first brings a follower up to date from its log files.
/// </summary>
internal sealed class DamagedLeader(LocalMember member, IEngineView state, HealingStatus healing, MemberStore members, Leadership leadership, LogFeed feed)
{
    /// <summary>Two damaged members may pass the leadership back and forth in vain, and every change of the leader fails some writes.</summary>
    private readonly Backoff _toDamaged = new(member.Clock, 4 * member.Options.ElectionTimeout, TimeSpan.FromMinutes(5));
    private int _attempts;

    public Chore Chore => new("hand-over", () => member.Options.ElectionTimeout / 2, MoveAsync) { IsNeeded = () => !healing.Serves || healing.Database.IsOwed };

    private async Task MoveAsync()
    {
        if (!state.IsLeader)
        {
            healing.Database.IsOwed = false;
            return;
        }

        Successor[] successors = [.. state.Fitness.Successors.Where(static voter => voter.CanTakeOver)];
        bool isOwed = healing.Database.IsOwed;
        if (successors.Any(IsSound))
        {
            successors = [.. successors.Where(IsSound)];
        }
        else if (isOwed && await feed.TryFeedAsync(await leadership.RaftStatusAsync(member.StoppingToken)))
        {
            healing.Database.IsOwed = false;
            return;
        }
        else if (successors.Length > 0 && isOwed && _toDamaged.IsDue)
        {
            // Another damaged member's log may reach back far enough for the follower.
            _toDamaged.Wait();
        }
        else
        {
            return;
        }

        healing.Database.IsOwed = false;
        Successor next = successors[_attempts++ % successors.Length];
        if (await leadership.MoveAsync(new MemberId(next.Id), member.StoppingToken) is null && IsSound(next))
            _attempts = 0;
    }

    private bool IsSound(Successor voter) => members.Current.Find(voter.Id) is { } listed && healing.Peers.All.All(peer => peer.Name != listed.Name);
}
