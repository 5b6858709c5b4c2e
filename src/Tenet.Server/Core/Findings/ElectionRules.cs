using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using Tenet.State.Members;
using static Tenet.Protocol.Findings.Phrases;

namespace Tenet.Server.Findings;

/// <summary>Whether the cluster keeps losing its leader.</summary>
internal sealed class ElectionRules(LostLeaders lost, MemberStore members) : IFindingRules
{
    /// <summary>As in etcd's alert etcdHighNumberOfLeaderChanges.</summary>
    private const int CountMin = 4;

    public IEnumerable<Symptom> Look()
    {
        // The removal of a leader causes an election too, but somebody has wanted it.
        ClusterView view = members.Current;
        string[] names = [.. lost.Recent().Select(leader => view.Find(leader.Id)).OfType<ClusterMember>().Select(ConsensusRules.NameOf)];
        if (names.Length >= CountMin)
            yield return new(Frequent(names)) { IsPublic = true };
    }

    private static Finding Frequent(string[] names)
    {
        KeyValuePair<string, int>[] mostFirst = [.. names.Order(StringComparer.Ordinal).CountBy(static name => name).OrderByDescending(static each => each.Value)];
        string count = names.Length < LostLeaders.CountMax ? $"{names.Length}" : $"at least {names.Length}";
        string who = Listed(mostFirst.Select(static each => $"{each.Key} {(each.Value == 1 ? "once" : Counted(each.Value, "time"))}"));
        return Finding.Of(
            "elections-frequent", Levels.Warning, "The leader changes often",
            $"In the last {Duration(LostLeaders.Window)}, a leader has crashed, stalled or been cut off {count} times: {who}. "
                + "Each election holds up writes, and restarts the TTL of all leases.",
            "Read the logs of these members for crashes and stalls, and check their disks, CPU and network. Raise `--election-timeout` only for long round trips. "
                + "This warning ends as those elections grow old, and not with a restart.")
            .OfMembers(mostFirst.Select(static each => each.Key));
    }
}
