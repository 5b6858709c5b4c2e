using Tenet.Protocol.Tenetpb;

namespace Tenet.Server.Features.Pki;

/// <summary>Makes the record of a cluster that replaces another, by a restore or a take-over (docs/spec/verdict.md).</summary>
internal static class Successions
{
    /// <summary>The revision rises by far more than a machine ever misses. So the new record wins, and older versions see a succession too.</summary>
    public const ulong Revisions = 1_000_000;

    private const int CountMax = 16;
    private const int FormerUrlsMax = 32;

    /// <summary>Tells a cluster from all others with its CA; 0 for the first.</summary>
    public static ulong LastId(this IReadOnlyList<RecordedSuccession> successions) => successions is [.., var last] ? last.ClusterId : 0;

    /// <summary>Gets the succession with which the other cluster has replaced this one; null if it does not descend from this one.</summary>
    public static RecordedSuccession? FirstAfter(IReadOnlyList<RecordedSuccession> own, IReadOnlyList<RecordedSuccession> other) =>
        other.SkipWhile(one => own.Count > 0 && one.ClusterId != own.LastId()).Skip(own.Count > 0 ? 1 : 0).FirstOrDefault();

    /// <summary>All of the earlier record stays, except its tokens and machines. An interrupted command may repeat this on its own result.</summary>
    public static ClusterRecord After(ClusterRecord earlier, RecordedMachine founder, RecordedSuccession succession)
    {
        ClusterRecord record = earlier.Clone();
        DateTimeOffset now = DateTimeOffset.FromUnixTimeMilliseconds(succession.TimeMillis);
        MachineKeys.Note(record, now);
        record.Revision += Revisions;
        AbsentUsers.Recall(record);
        record.Tokens.Clear();
        record.Machines.Clear();
        record.Machines.Add(founder);
        MachineKeys.Note(record, now);
        record.Successions.Clear();
        record.Successions.AddRange(earlier.Successions.Append(new(succession) { Stamp = earlier.Stamp }).DistinctBy(static one => one.ClusterId).TakeLast(CountMax));
        IEnumerable<string> former = earlier.Machines.Select(static machine => machine.PeerUrl).Concat(earlier.FormerPeerUrls);
        record.FormerPeerUrls.Clear();
        record.FormerPeerUrls.AddRange(former.Except([founder.PeerUrl]).Take(FormerUrlsMax));
        return record;
    }
}
