using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;

namespace Tenet.Server.Consensus;

/// <summary>
/// Shortens the first election timeout of a member that has just started and is connected to peers but knows no leader. Two ticks remain in which to
/// hear from a leader (docs/spec/consensus.md, 3.7).
/// </summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class FirstElection(LocalMember member, IPeerTransport peers, RaftNode node)
{
    /// <summary>How long after its start a member may shorten its first election timeout.</summary>
    private static readonly TimeSpan TimeToAdvance = TimeSpan.FromSeconds(5);

    private long _until = member.Options.InitialElectionTickAdvance
        ? member.Clock.GetTimestamp() + member.Clock.TimestampsOf(TimeToAdvance)
        : long.MinValue;

    private int _muteTicks;

    /// <summary>Called in place of <see cref="OnTick"/> while the member takes no part in Raft.</summary>
    public void OnMuteTick() => _muteTicks = Math.Min(_muteTicks + 1, member.Options.ElectionTicks);

    /// <summary>Called once for each tick.</summary>
    public void OnTick(long now, ConfState configuration, bool isOnlyVoter)
    {
        // A founder that has waited for the others does not wait a whole election timeout again.
        bool hasWaited = _muteTicks == member.Options.ElectionTicks;
        _muteTicks = 0;
        if (hasWaited && node.Lead == 0)
            Advance();
        if (now >= _until)
            return;
        if (node.Lead != 0 || isOnlyVoter)
        {
            _until = long.MinValue;
            return;
        }

        int connected = 0;
        foreach (ulong voter in configuration.Voters)
        {
            if (voter != node.Id && peers.ConnectedSince(voter) is not null)
                connected++;
        }

        if (connected <= 1)
            return;
        member.Log.Info(
            "initialized peer connections; fast-forwarding election ticks",
            member.IdField,
            new LogField("forward-ticks", member.Options.ElectionTicks - 2),
            new LogField("active-remote-members", connected));
        Advance();
    }

    private void Advance()
    {
        _until = long.MinValue;
        for (int i = 0; i < member.Options.ElectionTicks - 2; i++)
            node.Tick();
    }
}
