using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Tenet.Client;

namespace Tenet.Orleans;

/// <summary>
/// Reminders, with keys <c>HASH/GRAIN/NAME</c>: silos divide the hashes of grains among them and each reads a range.
/// </summary>
internal sealed class TenetReminderTable(TenetClient client, IOptions<ClusterOptions> options) : IReminderTable
{
    private readonly string _prefix = ServiceKeys.Reminders(options.Value);

    public async Task<ReminderTableData> ReadRows(GrainId grainId)
    {
        ReminderTableData found = await ReadAsync(KeyRange.Prefix(KeyOf(grainId, ""))).ConfigureAwait(false);
        // The key of another grain may begin with that of this one and a slash.
        return new ReminderTableData(found.Reminders.Where(reminder => reminder.GrainId == grainId));
    }

    public Task<ReminderTableData> ReadRows(uint begin, uint end)
    {
        string first = _prefix + "0", afterBegin = AfterHash(begin), afterEnd = AfterHash(end), last = _prefix + "G";
        return begin < end ? ReadAsync(KeyRange.Between(afterBegin, afterEnd)) : ReadAsync(KeyRange.Between(afterBegin, last), KeyRange.Between(first, afterEnd));
    }

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) => Failures.TranslateAsync("reading", KeyOf(grainId, reminderName), async () =>
        await client.Kv.GetAsync(KeyOf(grainId, reminderName)).ConfigureAwait(false) is { } found ? Read(found) : null);

    public Task<string?> UpsertRow(ReminderEntry entry) => Failures.TranslateAsync<string?>("writing", KeyOf(entry.GrainId, entry.ReminderName), async () =>
    {
        ReminderEntry stored = new() { GrainId = entry.GrainId, ReminderName = entry.ReminderName, StartAt = entry.StartAt, Period = entry.Period };
        string value = JsonSerializer.Serialize(stored, StoredValues.Default.ReminderEntry);
        PutResult result = await client.RepeatedAsync(() => client.Kv.PutAsync(KeyOf(entry.GrainId, entry.ReminderName), value)).ConfigureAwait(false);
        return ServiceKeys.ETag(result.Revision);
    });

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) => Failures.TranslateAsync("deleting", KeyOf(grainId, reminderName), async () =>
    {
        string key = KeyOf(grainId, reminderName);
        TxnResult result = await client.Kv.Txn().If(Condition.Exists(key), ServiceKeys.HasETag(key, eTag)).Then(Operation.Delete(key)).CommitAsync().ConfigureAwait(false);
        return result.Succeeded;
    });

    public Task TestOnlyClearTable() => Failures.TranslateAsync("deleting", _prefix, () => client.Kv.DeleteAsync(KeyRange.Prefix(_prefix)));

    private static ReminderEntry Read(KeyValue item)
    {
        ReminderEntry reminder = StoredValues.Read(item, StoredValues.Default.ReminderEntry);
        reminder.ETag = ServiceKeys.ETag(item.ModRevision);
        return reminder;
    }

    private static string Hash(uint hash) => hash.ToString("X8", CultureInfo.InvariantCulture);

    private string KeyOf(GrainId grain, string name) => $"{_prefix}{Hash(grain.GetUniformHashCode())}/{grain}/{ServiceKeys.Escaped(name)}";

    /// <summary>The first key after all keys with this hash: '0' follows '/'.</summary>
    private string AfterHash(uint hash) => $"{_prefix}{Hash(hash)}0";

    private Task<ReminderTableData> ReadAsync(params KeyRange[] ranges) => Failures.TranslateAsync("reading", _prefix, async () =>
    {
        List<ReminderEntry> found = [];
        foreach (KeyRange range in ranges)
        {
            await foreach (KeyValue item in client.Kv.ScanAsync(range).ConfigureAwait(false))
                found.Add(Read(item));
        }

        return new ReminderTableData(found);
    });
}
