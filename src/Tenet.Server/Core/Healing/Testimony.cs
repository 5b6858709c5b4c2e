using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>What one other member says about a history.</summary>
/// <param name="Member">The member.</param>
/// <param name="Standing">Its standing; null if it did not answer.</param>
/// <param name="Hash">Its hash of the same revisions; null if it has none that can be compared.</param>
/// <param name="LacksDatabase">True if it is known to have no sound database, so that waiting for its hash is useless.</param>
internal sealed record Witness(ClusterMember Member, PeerStanding? Standing, uint? Hash, bool LacksDatabase);

/// <summary>The other members' hashes beside one hash. A member that cannot compare neither agrees nor differs.</summary>
/// <param name="Hash">The hash in question.</param>
/// <param name="Others">All other members, learners too.</param>
/// <param name="History">This member's history; 0 if unknown.</param>
internal sealed record Testimony(uint Hash, IReadOnlyList<Witness> Others, ulong History)
{
    public bool IsUnanimous => Others.All(Agrees);

    public bool IsDisputed => Others.Any(Differs);

    /// <summary>True if independent copies with another hash make a majority.</summary>
    public bool IsOutvoted => Others.Any(other => Differs(other) && HasIndependentMajority(other.Hash!.Value));

    /// <summary>True if some member agrees.</summary>
    public bool IsShared => Others.Any(Agrees);

    private int Quorum => (Others.Count + 1) / 2 + 1;

    /// <summary>The damage of a member that is outvoted.</summary>
    public static string Outvoted(long revision) => $"the history up to revision {revision} differs from that of the majority";

    /// <summary>True if a majority has this hash, counting only databases that are no unconfirmed copies and belong to this history.</summary>
    public bool HasIndependentMajority(uint hash) =>
        Others.Count(other => other.Hash == hash && other.Standing is { IsIndependent: true } standing && (History == 0 || standing.History == History)) >= Quorum;

    /// <summary>Whether the database with <see cref="Hash"/> may heal another member.</summary>
    /// <param name="source">The member that the database is from. It is no witness for itself.</param>
    public Confirmation Confirms(ulong source)
    {
        Witness[] thirds = [.. Others.Where(other => other.Member.Id != source)];
        int agreeing = thirds.Count(Agrees);
        if (IsDisputed && agreeing + 1 < Quorum)
            return Confirmation.Disputed;

        // If no third member has a database, this is the only sound copy, and waiting would only risk that one too.
        return agreeing > 0 || thirds.All(static third => third.LacksDatabase) ? Confirmation.Confirmed : Confirmation.Unknown;
    }

    private bool Agrees(Witness other) => other.Hash == Hash;

    private bool Differs(Witness other) => other.Hash is { } hash && hash != Hash;
}

/// <summary>The result of comparing a database with third members.</summary>
internal enum Confirmation
{
    /// <summary>A member that could tell has not answered, or not with a hash of the same revisions.</summary>
    Unknown,

    /// <summary>A member has another hash, and this one has no majority.</summary>
    Disputed,

    /// <summary>It may heal another member.</summary>
    Confirmed,
}
