using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;
using static Tenet.Protocol.Findings.Phrases;

namespace Tenet.Server.Findings;

/// <summary>Whether the members' clocks agree. A member compares all that it can probe, so it finds a wrong clock of etcd, and its own too.</summary>
internal sealed class ClockRules(LocalMember member, IPeerTransport peers, MemberStore members) : IFindingRules
{
    private const string Effect = "Raft and leases do not depend on clocks, but certificates, JWT tokens, and the times of history and backups do.";

    /// <summary>Several probes. Clocks that are set together are not set at the same moment.</summary>
    private static readonly TimeSpan MinDuration = TimeSpan.FromSeconds(15);

    public IEnumerable<Symptom> Look() => Findings().Select(static finding => new Symptom(finding) { IsPublic = true, MinDuration = MinDuration });

    private IEnumerable<Finding> Findings()
    {
        Reading[] clocks = [.. members.Current.Members.Select(Read).OfType<Reading>().OrderBy(static clock => clock.Offset.Middle)];
        if (clocks is [])
            return [];
        ClockOffset median = clocks[clocks.Length / 2].Offset;
        if (2 * clocks.Count(clock => !clock.Offset.IsFarFrom(median)) <= clocks.Length)
            return [Undecided(clocks)];

        // Of two clocks that are far apart, the wrong one is further from the median.
        Reading[] bestFirst = [.. clocks.OrderBy(clock => clock.Offset.DistanceTo(median))];
        return
            from clock in clocks
            let better = bestFirst.FirstOrDefault(other => other.Offset.IsFarFrom(clock.Offset) && other.Offset.DistanceTo(median) < clock.Offset.DistanceTo(median))
            where better is not null
            select Wrong(clock, better);
    }

    private Reading? Read(ClusterMember listed) =>
        (listed.Id == member.MemberId ? default(ClockOffset) : peers.ClockOf(listed.Id)) is { } offset ? new Reading(ConsensusRules.NameOf(listed), offset) : null;

    private static Finding Wrong(Reading clock, Reading better) => Differ(
        $"The clock of {clock.Name} is off", $"{Compared(clock, better)}, which agrees with the majority.", "that machine", clock.Name, [clock.Name]);

    private static Finding Undecided(Reading[] clocks) => Differ(
        "Clocks are far apart", $"{Compared(clocks[^1], clocks[0])}, and no majority shows which is right.", "each machine", "",
        clocks.Select(static clock => clock.Name).Order(StringComparer.Ordinal));

    private static string Compared(Reading one, Reading other)
    {
        TimeSpan ahead = one.Offset.Middle - other.Offset.Middle;
        return $"The clock of {one.Name} is {Seconds(ahead.Duration())} {(ahead > TimeSpan.Zero ? "ahead of" : "behind")} that of {other.Name}";
    }

    private static Finding Differ(string title, string seen, string where, string subject, IEnumerable<string> names) => Finding.Of(
        "clocks-differ", Levels.Warning, title, $"{seen} {Effect}",
        $"Check the time synchronization of {where}, for example with `timedatectl`. No member needs a restart.",
        subject).OfMembers(names);

    private sealed record Reading(string Name, ClockOffset Offset);
}
