using System.Text.Json;
using Orleans.Configuration;
using Orleans.GrainDirectory;
using Tenet.Client;

namespace Tenet.Orleans;

/// <summary>Records the silo on which each grain is active, with one key for each grain.</summary>
internal sealed class TenetGrainDirectory(TenetClient client, ClusterOptions options, string name) : IGrainDirectory
{
    private readonly string _prefix = ServiceKeys.Directory(options, name);

    public Task<GrainAddress?> Register(GrainAddress address) => Register(address, null);

    public Task<GrainAddress?> Register(GrainAddress address, GrainAddress? previousAddress) => Failures.TranslateAsync<GrainAddress?>("writing", KeyOf(address.GrainId), async () =>
    {
        string key = KeyOf(address.GrainId);
        string value = JsonSerializer.Serialize(address, StoredValues.Default.GrainAddress);
        Condition free = Condition.Missing(key);
        while (true)
        {
            TxnResult result = await client.RepeatedAsync(() => client.Kv.Txn().If(free).Then(Operation.Put(key, value)).Else(Operation.Get(key)).CommitAsync()).ConfigureAwait(false);
            if (result.Succeeded)
                return address;
            KeyValue? stored = result.Results[0].Value;
            if (stored is not null && Read(stored) is var registered && !registered.Matches(previousAddress))
                return registered;
            free = stored is null ? Condition.Missing(key) : Condition.Unchanged(stored);
        }
    });

    public Task Unregister(GrainAddress address) => Failures.TranslateAsync("deleting", KeyOf(address.GrainId), async () =>
    {
        if (await client.Kv.GetAsync(KeyOf(address.GrainId)).ConfigureAwait(false) is { } stored && Read(stored).Matches(address))
            await client.DeleteUnchangedAsync([stored]).ConfigureAwait(false);
    });

    public Task<GrainAddress?> Lookup(GrainId grainId) => Failures.TranslateAsync("reading", KeyOf(grainId), async () =>
        await client.Kv.GetAsync(KeyOf(grainId)).ConfigureAwait(false) is { } stored ? Read(stored) : null);

    /// <summary>Removes the entries of dead silos. Otherwise an entry would be replaced only if its grain is called again.</summary>
    public Task UnregisterSilos(List<SiloAddress> siloAddresses) => Failures.TranslateAsync("cleaning up", _prefix, async () =>
    {
        List<KeyValue> left = [];
        await foreach (KeyValue item in client.Kv.ScanAsync(KeyRange.Prefix(_prefix)).ConfigureAwait(false))
        {
            if (Read(item).SiloAddress is { } silo && siloAddresses.Contains(silo))
                left.Add(item);
        }

        await client.DeleteUnchangedAsync(left).ConfigureAwait(false);
    });

    private static GrainAddress Read(KeyValue item) => StoredValues.Read(item, StoredValues.Default.GrainAddress);

    private string KeyOf(GrainId grain) => _prefix + grain;
}
