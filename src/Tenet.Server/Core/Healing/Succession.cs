using Tenet.Foundation.Text;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>
/// The IDs that replacements give. Each is derived from the one before, so the member list alone shows that a removed ID was replaced by the
/// healing, and not removed by an operator.
/// </summary>
internal static class Succession
{
    public const string WasReplaced = "this data belongs to an ID that the healing has replaced";

    /// <summary>How many replacements back an ID is recognized.</summary>
    private const int GenerationsMax = 100;

    /// <summary>The IDs that follow one, in order.</summary>
    public static IEnumerable<ulong> After(ulong id)
    {
        for (int i = 0; i < GenerationsMax; i++)
        {
            id = MemberIdentity.MemberId([], $"after {HexId.Text(id)}");
            yield return id;
        }
    }

    /// <summary>True if a peer lists a successor of the ID, or awaits one.</summary>
    public static bool HasReplaced(PeerSurvey survey, ulong id) => After(id).Intersect(ListedOrAwaited(survey).Select(static member => member.Id)).Any();

    public static IEnumerable<ClusterMember> ListedOrAwaited(PeerSurvey survey) =>
        survey.Listed.Concat(survey.Standings.Select(static standing => standing.Awaited).OfType<ClusterMember>());
}
