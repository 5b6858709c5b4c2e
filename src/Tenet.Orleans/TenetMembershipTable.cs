using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Tenet.Client;

namespace Tenet.Orleans;

/// <summary>
/// The silos of an Orleans cluster: a row and a heartbeat key for each, and a key for the version of the table, which changes in the same
/// transaction as a row.
/// </summary>
internal sealed class TenetMembershipTable(TenetClient client, IOptions<ClusterOptions> options, RestoreGuard? guard = null) : IMembershipTable
{
    private readonly string _rows = ServiceKeys.Membership(options.Value, options.Value.ClusterId);
    private readonly string _heartbeats = ServiceKeys.Heartbeats(options.Value, options.Value.ClusterId);

    private string VersionKey => _rows + StoredMembership.VersionName;

    /// <summary>Nothing needs to be created. Reads, so that a wrong address or a missing permission stops the start of the silo.</summary>
    public Task InitializeMembershipTable(bool tryInitTableVersion) => ReadAll();

    public Task DeleteMembershipTableEntries(string clusterId)
    {
        string rows = ServiceKeys.Membership(options.Value, clusterId), heartbeats = ServiceKeys.Heartbeats(options.Value, clusterId);
        Txn delete = client.Kv.Txn().Then(Operation.Delete(KeyRange.Prefix(rows)), Operation.Delete(KeyRange.Prefix(heartbeats)));
        return Failures.TranslateAsync("deleting", rows, () => delete.CommitAsync());
    }

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => Failures.TranslateAsync("cleaning up", _rows, async () =>
    {
        StoredMembership stored = await ReadAsync().ConfigureAwait(false);
        await client.DeleteUnchangedAsync(stored.Silos.Where(silo => silo.DiedBefore(beforeDate.UtcDateTime)).Select(static silo => silo.Row)).ConfigureAwait(false);
        StoredMembership left = await ReadAsync().ConfigureAwait(false);
        await client.DeleteUnchangedAsync(left.HeartbeatsWithoutRow).ConfigureAwait(false);
    });

    public async Task<MembershipTableData> ReadRow(SiloAddress key)
    {
        MembershipTableData all = await ReadAll().ConfigureAwait(false);
        return all.TryGet(key) is { } row ? new MembershipTableData(row, all.Version) : new MembershipTableData(all.Version);
    }

    public Task<MembershipTableData> ReadAll() => Failures.TranslateAsync("reading", _rows, async () => (await ReadAsync().ConfigureAwait(false)).Table);

    /// <summary>Clients need no heartbeats, and so no permission for them.</summary>
    public Task<MembershipTableData> ReadWithoutHeartbeatsAsync() => Failures.TranslateAsync("reading", _rows, async () =>
    {
        RangeResult rows = await client.Kv.RangeAsync(KeyRange.Prefix(_rows)).ConfigureAwait(false);
        return new StoredMembership(rows.Items, []).Table;
    });

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) =>
        WriteAsync(entry, tableVersion, [Condition.Missing(RowKey(entry))], [PutRow(entry), PutHeartbeat(entry)]);

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        WriteAsync(entry, tableVersion, [Condition.Exists(RowKey(entry)), ServiceKeys.HasETag(VersionKey, etag)], [PutRow(entry)]);

    public Task UpdateIAmAlive(MembershipEntry entry) => Failures.TranslateAsync("writing the heartbeat of", RowKey(entry), async () =>
    {
        await client.Kv.Txn().If(Condition.Exists(RowKey(entry))).Then(PutHeartbeat(entry)).CommitAsync().ConfigureAwait(false);
        StoredMembership stored = await ReadAsync().ConfigureAwait(false);
        StoredSilo own = stored.Silos.Find(silo => silo.Entry.SiloAddress.Equals(entry.SiloAddress)) ?? throw new OrleansException("the silo is not in the membership table");
        // A silo that sees only old times sends no gossip and evicts with fewer votes. If a vote changes the row first, the next heartbeat is early enough.
        if (stored.Silos.Exists(static silo => silo.ReadsOnlyRows))
            await client.Kv.Txn().If(Condition.Unchanged(own.Row)).Then(PutRow(own.Entry)).CommitAsync().ConfigureAwait(false);
    });

    private string RowKey(MembershipEntry entry) => _rows + entry.SiloAddress.ToParsableString();

    private Operation PutRow(MembershipEntry entry) => Operation.Put(RowKey(entry), JsonSerializer.Serialize(entry, StoredValues.Default.MembershipEntry));

    private Operation PutHeartbeat(MembershipEntry entry) =>
        Operation.Put(_heartbeats + entry.SiloAddress.ToParsableString(), JsonSerializer.Serialize(entry.IAmAliveTime, StoredValues.Default.DateTime));

    private async Task<StoredMembership> ReadAsync()
    {
        ClusterMembershipSnapshot? known = guard?.Known;
        TxnResult both = await client.Kv.Txn().Then(Operation.Range(KeyRange.Prefix(_rows)), Operation.Range(KeyRange.Prefix(_heartbeats))).CommitAsync().ConfigureAwait(false);
        StoredMembership stored = new(both.Results[0].Range.Items, both.Results[1].Range.Items);
        guard?.Check(known, stored.Table);
        return stored;
    }

    /// <summary>
    /// Writes a row and the new version of the table. A write with an unknown outcome is not repeated, because its own success would look
    /// like a conflict. Orleans reads the table again after an exception.
    /// </summary>
    private async Task<bool> WriteAsync(MembershipEntry entry, TableVersion version, Condition[] conditions, Operation[] puts)
    {
        Txn write = client.Kv.Txn()
            .If([.. conditions, ServiceKeys.HasETag(VersionKey, version.VersionEtag)])
            .Then([.. puts, Operation.Put(VersionKey, version.Version.ToString(CultureInfo.InvariantCulture))]);
        TxnResult result = await Failures.TranslateAsync("writing", RowKey(entry), () => write.CommitAsync()).ConfigureAwait(false);
        return result.Succeeded;
    }
}
