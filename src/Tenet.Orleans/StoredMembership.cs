using System.Globalization;
using Tenet.Client;

namespace Tenet.Orleans;

/// <summary>The keys of a membership table at one revision.</summary>
internal sealed class StoredMembership
{
    public const string VersionName = "version";

    public StoredMembership(IEnumerable<KeyValue> rowsAndVersion, IEnumerable<KeyValue> heartbeats)
    {
        Dictionary<string, KeyValue> unclaimed = heartbeats.ToDictionary(NameOf);
        TableVersion version = new(0, ServiceKeys.ETag(0));
        foreach (KeyValue item in rowsAndVersion)
        {
            string name = NameOf(item);
            unclaimed.Remove(name, out KeyValue? heartbeat);
            if (name == VersionName)
                version = new(int.Parse(item.ValueText, CultureInfo.InvariantCulture), ServiceKeys.ETag(item.ModRevision));
            else
                Silos.Add(new StoredSilo(item, heartbeat));
        }

        HeartbeatsWithoutRow = unclaimed.Values;
        // A row has the ETag of the table. Its own revision would not do, because heartbeats may be written into it.
        Table = new MembershipTableData([.. Silos.Select(silo => Tuple.Create(silo.Entry, version.VersionEtag))], version);
    }

    public List<StoredSilo> Silos { get; } = [];

    public IEnumerable<KeyValue> HeartbeatsWithoutRow { get; }

    public MembershipTableData Table { get; }

    private static string NameOf(KeyValue item) => item.KeyText.Split('/')[^1];
}

/// <summary>A silo's row, with the time of its heartbeat key.</summary>
internal sealed class StoredSilo
{
    public StoredSilo(KeyValue row, KeyValue? heartbeat)
    {
        Row = row;
        Entry = StoredValues.Read(row, StoredValues.Default.MembershipEntry);
        ReadsOnlyRows = heartbeat is null && Entry.Status != SiloStatus.Dead;
        if (heartbeat is null)
            return;
        DateTime alive = StoredValues.Read(heartbeat, StoredValues.Default.DateTime);
        // A row that was written later may still carry the time of an earlier read.
        if (heartbeat.ModRevision > row.ModRevision || alive > Entry.IAmAliveTime)
            Entry.IAmAliveTime = alive;
    }

    public KeyValue Row { get; }

    public MembershipEntry Entry { get; }

    /// <summary>True for a live silo with the first release of this package, which knows no heartbeat keys.</summary>
    public bool ReadsOnlyRows { get; }

    public bool DiedBefore(DateTime time)
    {
        DateTime[] updates = [Entry.StartTime, Entry.IAmAliveTime, .. Entry.SuspectTimes?.Select(static vote => vote.Item2) ?? []];
        return Entry.Status == SiloStatus.Dead && updates.Max() < time;
    }
}
