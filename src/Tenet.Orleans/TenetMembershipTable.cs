using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Tenet.Client;

namespace Tenet.Orleans;

/// <summary>
/// The silos of an Orleans cluster: a key for each, and one for the version of the table, which changes in the same transaction.
/// </summary>
internal sealed class TenetMembershipTable(TenetClient client, IOptions<ClusterOptions> options) : IMembershipTable
{
    private readonly string _prefix = ServiceKeys.Membership(options.Value, options.Value.ClusterId);

    private string VersionKey => _prefix + "version";

    /// <summary>Nothing needs to be created. Reads, so that a wrong address or a missing permission stops the start of the silo.</summary>
    public Task InitializeMembershipTable(bool tryInitTableVersion) => client.Kv.GetAsync(VersionKey);

    public Task DeleteMembershipTableEntries(string clusterId) => client.Kv.DeleteAsync(KeyRange.Prefix(ServiceKeys.Membership(options.Value, clusterId)));

    public async Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate)
    {
        RangeResult all = await client.Kv.RangeAsync(KeyRange.Prefix(_prefix)).ConfigureAwait(false);
        await client.DeleteUnchangedAsync(all.Items.Where(item => item.KeyText != VersionKey && IsDefunct(Read(item).Item1, beforeDate.UtcDateTime))).ConfigureAwait(false);
    }

    public async Task<MembershipTableData> ReadRow(SiloAddress key)
    {
        TxnResult both = await client.Kv.Txn().Then(Operation.Get(VersionKey), Operation.Get(KeyOf(key))).CommitAsync().ConfigureAwait(false);
        TableVersion version = Version(both.Results[0].Value);
        return both.Results[1].Value is { } row ? new MembershipTableData(Read(row), version) : new MembershipTableData(version);
    }

    public async Task<MembershipTableData> ReadAll()
    {
        RangeResult all = await client.Kv.RangeAsync(KeyRange.Prefix(_prefix)).ConfigureAwait(false);
        ILookup<bool, KeyValue> items = all.Items.ToLookup(item => item.KeyText == VersionKey);
        return new MembershipTableData([.. items[false].Select(Read)], Version(items[true].SingleOrDefault()));
    }

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) => WriteAsync(entry, Condition.Missing(KeyOf(entry.SiloAddress)), tableVersion);

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        WriteAsync(entry, ServiceKeys.HasETag(KeyOf(entry.SiloAddress), etag), tableVersion);

    public async Task UpdateIAmAlive(MembershipEntry entry)
    {
        string key = KeyOf(entry.SiloAddress);
        TxnResult result;
        do
        {
            KeyValue row = await client.Kv.GetAsync(key).ConfigureAwait(false) ?? throw new OrleansException($"the silo is not in the membership table: {key} does not exist");
            MembershipEntry stored = Read(row).Item1;
            stored.IAmAliveTime = entry.IAmAliveTime;
            result = await client.Kv.Txn().If(Condition.Unchanged(row)).Then(Put(key, stored)).CommitAsync().ConfigureAwait(false);
        }
        while (!result.Succeeded);
    }

    private static bool IsDefunct(MembershipEntry entry, DateTime before) => entry.Status != SiloStatus.Active && entry.IAmAliveTime < before && entry.StartTime < before;

    private static Tuple<MembershipEntry, string> Read(KeyValue row) =>
        Tuple.Create(StoredValues.Read(row, StoredValues.Default.MembershipEntry), ServiceKeys.ETag(row.ModRevision));

    private static TableVersion Version(KeyValue? stored) =>
        new(stored is null ? 0 : int.Parse(stored.ValueText, CultureInfo.InvariantCulture), ServiceKeys.ETag(stored?.ModRevision ?? 0));

    private static Operation Put(string key, MembershipEntry entry) => Operation.Put(key, JsonSerializer.Serialize(entry, StoredValues.Default.MembershipEntry));

    private string KeyOf(SiloAddress silo) => _prefix + silo.ToParsableString();

    /// <summary>
    /// Writes a row and the new version of the table. If a member stops meanwhile, the outcome is unknown and this throws; Orleans then reads
    /// the table again.
    /// </summary>
    private async Task<bool> WriteAsync(MembershipEntry entry, Condition row, TableVersion version)
    {
        TxnResult result = await client.Kv.Txn()
            .If(row, ServiceKeys.HasETag(VersionKey, version.VersionEtag))
            .Then(Put(KeyOf(entry.SiloAddress), entry), Operation.Put(VersionKey, version.Version.ToString(CultureInfo.InvariantCulture)))
            .CommitAsync().ConfigureAwait(false);
        return result.Succeeded;
    }
}
