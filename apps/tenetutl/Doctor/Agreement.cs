using Tenet.Foundation;
using Tenet.Foundation.Text;
using Tenet.Raft;
using Tenet.Server.Startup;
using Tenet.State.Members;
using DataDirectory = Tenet.Offline.DataDirectory;

namespace Tenet.Utl.Doctor;

/// <summary>
/// Checks that log, snapshot and database belong to the same history: which entries the database contains, and who the members are.
/// </summary>
internal sealed class Agreement(DataDirectory directory, LogFacts log, DatabaseFacts database, Snapshot? start, bool imageIsThere, Findings findings)
{
    public void Run()
    {
        CheckStart();
        CheckEnd();
        CheckTerm();
        CheckSelf();
        CheckMembers();
    }

    private void CheckStart()
    {
        if (database.ConsistentIndex >= log.Start.Index)
            return;
        if (imageIsThere)
        {
            findings.Notice(
                "consistent index",
                directory.Database,
                $"the database contains entries up to {database.ConsistentIndex}; the leader's snapshot at index {log.Start.Index} was received, but not installed yet",
                "Nothing to do: the next start installs it.");
        }
        else
        {
            findings.Error(
                "consistent index",
                directory.Database,
                $"the database contains entries up to {database.ConsistentIndex}, but the log starts after the snapshot at index {log.Start.Index}",
                $"The database is older than the log. If one of them was restored from a copy, restore the other from the same copy. Otherwise: {Advice.ReplaceMember}");
        }
    }

    private void CheckEnd()
    {
        if (!log.IsWhole || database.ConsistentIndex <= log.LastIndex)
            return;
        string found = $"the database contains entries up to {database.ConsistentIndex}, but the log ends at {log.LastIndex}";
        if (database.Cluster.Voters.Count > 1)
        {
            findings.Warning(
                "consistent index",
                directory.Database,
                found,
                "A killed follower can be in this state and gets the missing entries from the leader. Start it together with the other members; do not use it as the only survivor of the cluster.");
        }
        else
        {
            findings.Error("consistent index", directory.Database, found, $"The end of the log is lost, or log and database do not belong together. {Advice.ReplaceMember}");
        }
    }

    private void CheckTerm()
    {
        if (database.Term == 0)
            return;
        ulong? term = database.ConsistentIndex == log.Start.Index && log.Start.Index > 0 ? log.Start.Term : log.Terms.At(database.ConsistentIndex);
        if (term is { } logged && logged != database.Term)
        {
            findings.Error(
                "consistent index",
                directory.Database,
                $"entry {database.ConsistentIndex} has term {database.Term} in the database and term {logged} in the log",
                $"Log and database have different histories. {Advice.ReplaceMember}");
        }
    }

    private void CheckSelf()
    {
        if (log.Identity is not { } identity)
            return;
        string self = HexId.Text(identity.NodeID);
        if (database.Cluster.WasRemoved(identity.NodeID))
            findings.Error("members", directory.Database, $"this member, {self}, has been removed from its cluster", "It cannot start. Add it to the cluster again, with an empty data directory.");
        else if (database.Cluster.Members.Count > 0 && database.Cluster.Find(identity.NodeID) is null)
            findings.Error(
                "members", directory.Database, $"the log belongs to member {self}, which is not in the database's member list", $"Log and database do not belong together. {Advice.ReplaceMember}");
        foreach (IGrouping<string, ClusterMember> shared in database.Cluster.Members.SelectMany(static member => member.PeerUrls.Select(url => (member, url)))
            .GroupBy(static pair => pair.url, static pair => pair.member))
        {
            if (shared.Count() > 1)
                findings.Warning("members", directory.Database, $"{shared.Key} is a peer URL of {string.Join(" and ", shared.Select(static member => member.HexId))}",
                    "Give each member its own URLs (tenetctl member update).");
        }
    }

    private void CheckMembers()
    {
        if (!log.IsWhole || Documented() is not { } documented || database.Cluster.Members.Count == 0 || database.ConsistentIndex < log.Start.Index)
            return;
        MembershipReplay replay = new(documented, log.Start.ConfState ?? ConfState.Empty, database.Cluster);
        foreach (Entry entry in log.MembershipEntries)
        {
            if (entry.Index > log.Start.Index && entry.Index <= database.ConsistentIndex)
                replay.Apply(entry);
        }

        string[] differences = [.. Differences(replay.Cluster, database.Cluster)];
        if (differences.Length > 0)
        {
            findings.Warning(
                "members",
                directory.Database,
                $"the member list in the database differs from the log: {string.Join("; ", differences)}",
                "etcd 3.5.0 to 3.5.19 can cause this. Start Tenet, or etcd 3.5.20 or later, on the directory before etcd 3.6: they correct the database from the log, while etcd 3.6 and later use the database as it is.");
        }
    }

    private ClusterView? Documented()
    {
        if (log.Start.Index == 0)
            return log.Terms.First <= 1 ? new ClusterView([], [], null, DowngradeInfo.None) : null;
        try
        {
            return start is null ? null : V2StoreDocument.Read(start.Data, $"the snapshot of index {start.Index}");
        }
        catch (CorruptionException damage)
        {
            findings.Warning(
                "members",
                directory.Snapshots,
                $"{damage.File} contains no readable member list: expected {damage.Expected}, found {damage.Found}",
                "etcd 3.5 and 3.6 cannot start from it; Tenet and etcd 3.7 read the members from the database.");
            return null;
        }
    }

    private static IEnumerable<string> Differences(ClusterView logged, ClusterView stored)
    {
        foreach (ClusterMember member in logged.Members)
        {
            if (stored.Find(member.Id) is not { } other)
                yield return $"{member.HexId} is not in the database";
            else if (member.IsLearner != other.IsLearner)
                yield return $"{member.HexId} is a {(other.IsLearner ? "learner" : "voter")} in the database and a {(member.IsLearner ? "learner" : "voter")} in the log";
            else if (!member.PeerUrls.Order(StringComparer.Ordinal).SequenceEqual(other.PeerUrls.Order(StringComparer.Ordinal)))
                yield return $"{member.HexId} has peer URLs {string.Join(',', other.PeerUrls)} in the database and {string.Join(',', member.PeerUrls)} in the log";
            else if (member.Name.Length > 0 && (member.Name != other.Name || !member.ClientUrls.SequenceEqual(other.ClientUrls)))
                yield return $"{member.HexId} is '{other.Name}' {string.Join(',', other.ClientUrls)} in the database and '{member.Name}' {string.Join(',', member.ClientUrls)} in the log";
        }

        foreach (ClusterMember member in stored.Members)
        {
            if (logged.Find(member.Id) is null)
                yield return $"{member.HexId} is only in the database";
        }
    }
}
