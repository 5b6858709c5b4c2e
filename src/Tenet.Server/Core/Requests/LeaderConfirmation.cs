using Tenet.Foundation;
using Tenet.Server.Messages;

namespace Tenet.Server.Requests;

/// <summary>
/// Decides whether this member may answer for leases (docs/adr/0003). A leader may have been replaced without knowing, and every successor adds an
/// election timeout to all leases. So a confirmation by a majority is valid for half of that, counted from the question: answers may be late.
/// </summary>
internal sealed class LeaderConfirmation(LocalMember member, EngineState state, LinearizableReads reads)
{
    private readonly long _validity = member.Clock.TimestampsOf(member.Options.ElectionTimeout / 2);
    private long _refreshed = long.MinValue;

    /// <summary>True if this member leads and has a valid confirmation. Asks for the next one early, so that frequent renewals never wait.</summary>
    public bool LeadsNow()
    {
        if (state.LeadsAlone)
            return true;

        // Read before the role: if a successor gave this confirmation, the role has changed before.
        long confirmedAt = state.LeaderConfirmedAt;
        long now = member.Clock.GetTimestamp();
        if (!state.IsLeader || now >= confirmedAt + _validity)
            return false;
        if (now >= confirmedAt + _validity / 2 && Interlocked.Exchange(ref _refreshed, confirmedAt) != confirmedAt)
            _ = reads.ConfirmLeaderAsync();
        return true;
    }

    /// <summary>Whether this member leads. Without a valid confirmation it asks a majority. That answer counts however late it is, because the caller asked first.</summary>
    public async ValueTask<bool> LeadsAsync(CancellationToken cancellation)
    {
        if (LeadsNow())
            return true;
        if (!state.IsLeader)
            return false;
        return await reads.ConfirmLeaderAsync().WaitAsync(cancellation) is null && state.IsLeader;
    }
}
