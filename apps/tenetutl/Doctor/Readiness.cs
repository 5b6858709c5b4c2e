using Tenet.Offline;
using Tenet.Server.Apply;

namespace Tenet.Utl.Doctor;

/// <summary>Finds out which versions can use the directory, and why others cannot.</summary>
internal sealed class Readiness(DataDirectory directory, LogFacts log, DatabaseFacts database, Findings findings)
{
    private static readonly Version Unmarked = new(3, 5, 0);

    /// <summary>One line for upgrades and one for downgrades.</summary>
    public IReadOnlyList<string> Lines { get; private set; } = [];

    public void Run()
    {
        Version? schema = Schema();
        Version? cluster = database.Cluster.ClusterVersion;
        if (schema is not null && StorageVersions.Validate(schema) is { } problem)
            findings.Error("versions", directory.Database, $"the database has the schema of version {schema.ToString(2)}: {problem}",
                "Start the member with the version that wrote the database, and downgrade the cluster from there.");
        if (cluster is not null && cluster.Major == StorageVersions.Newest.Major && cluster.Minor > StorageVersions.Newest.Minor)
        {
            findings.Error(
                "versions", directory.Database, $"the cluster version is {cluster.ToString(2)}, newer than the supported {StorageVersions.Newest.ToString(2)}",
                "Start the member with that version, and downgrade the cluster from there.");
        }

        if (database.Cluster.Downgrade.Enabled)
            findings.Notice("versions", directory.Database, $"a downgrade to {database.Cluster.Downgrade.TargetVersion} is in progress",
                "Restart every member with that version, or cancel the downgrade (tenetctl downgrade cancel).");
        Lines = [Upgrade(schema), Downgrade(schema, cluster)];
    }

    private Version? Schema()
    {
        if (database.StorageVersion.Length == 0)
            return database.Term > 0 ? Unmarked : null;
        if (Version.TryParse(database.StorageVersion, out Version? version))
            return version;
        findings.Error("versions", directory.Database, $"the schema version \"{database.StorageVersion}\" of the database is invalid", Advice.InvalidRecord);
        return null;
    }

    private string Upgrade(Version? schema)
    {
        if (schema is null)
            return "upgrade: start etcd 3.5 on it once first; it records data that later versions need";
        if (log.LastVersion2Entry > log.Start.Index)
        {
            return $"upgrade: possible to Tenet and etcd 3.6; etcd 3.7 cannot read log entry {log.LastVersion2Entry} (API version 2), "
                + "so start Tenet on it once first";
        }

        return schema < StorageVersions.Newest
            ? $"upgrade: possible to every version up to {StorageVersions.Newest.ToString(2)}"
            : "upgrade: not needed, the database has the newest schema";
    }

    /// <summary>A cluster goes down one minor version at a time.</summary>
    private static string DowngradeSteps(Version cluster) => cluster.Major == Unmarked.Major && cluster.Minor > Unmarked.Minor + 1
        ? $"run tenetctl downgrade enable {cluster.Major}.{cluster.Minor - 1}, complete or cancel that downgrade, and repeat down to 3.5"
        : "run tenetctl downgrade enable 3.5";

    private string Downgrade(Version? schema, Version? cluster)
    {
        List<string> against = new();
        if (cluster is not null && cluster > Unmarked)
            against.Add($"the cluster version is {cluster.ToString(2)} ({DowngradeSteps(cluster)})");
        if (schema is not null && schema > Unmarked)
            against.Add($"the database has schema {schema.ToString(2)} (a downgrade of the cluster or tenetutl migrate converts it)");
        (ulong Index, string Kind, Version Version)[] newer = [.. log.NewerEntries.Where(entry => entry.Index > log.Start.Index)];
        if (newer.Length > 0)
            against.Add($"{newer.Length} log entries need a later version, first entry {newer[0].Index} ({newer[0].Kind}, {newer[0].Version.ToString(2)}); they are no longer needed after the member's next Raft snapshot");
        return against.Count == 0 ? "downgrade: etcd 3.5 can use this directory" : $"downgrade: etcd 3.5 cannot use this directory yet: {string.Join("; ", against)}";
    }
}
