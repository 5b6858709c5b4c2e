using System.Text;
using Orleans.Configuration;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using Tenet.Client;

namespace Tenet.Orleans;

/// <summary>The state of grains: a key for each state of a grain. A write fails if the state has changed since it was read.</summary>
internal sealed class TenetGrainStorage(TenetClient client, ClusterOptions options, string name, IGrainStorageSerializer serializer, IActivatorProvider activators) : IGrainStorage
{
    private readonly string _prefix = ServiceKeys.Storage(options, name);

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => Failures.TranslateAsync("reading", KeyOf(stateName, grainId), async () =>
    {
        KeyValue? stored = await client.Kv.GetAsync(KeyOf(stateName, grainId)).ConfigureAwait(false);
        if (stored is null)
        {
            Clear(grainState);
            return;
        }

        grainState.State = serializer.Deserialize<T>(new BinaryData(stored.Value));
        grainState.ETag = ServiceKeys.ETag(stored.ModRevision);
        grainState.RecordExists = true;
    });

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => Failures.TranslateAsync("writing", KeyOf(stateName, grainId), async () =>
    {
        ReadOnlyMemory<byte> value = serializer.Serialize(grainState.State).ToMemory();
        string key = KeyOf(stateName, grainId);
        grainState.ETag = await ChangeAsync(key, grainState.ETag, Operation.Put(Encoding.UTF8.GetBytes(key), value)).ConfigureAwait(false);
        grainState.RecordExists = true;
    });

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => Failures.TranslateAsync("deleting", KeyOf(stateName, grainId), async () =>
    {
        string key = KeyOf(stateName, grainId);
        await ChangeAsync(key, grainState.ETag, Operation.Delete(key)).ConfigureAwait(false);
        Clear(grainState);
    });

    private void Clear<T>(IGrainState<T> grainState)
    {
        grainState.State = activators.GetActivator<T>().Create();
        grainState.ETag = null;
        grainState.RecordExists = false;
    }

    private string KeyOf(string stateName, GrainId grain) => $"{_prefix}{ServiceKeys.Escaped(stateName)}/{grain}";

    private async Task<string> ChangeAsync(string key, string? etag, Operation change)
    {
        TxnResult result = await client.Kv.Txn().If(ServiceKeys.HasETag(key, etag ?? "0")).Then(change).Else(Operation.Get(key)).CommitAsync().ConfigureAwait(false);
        return result.Succeeded
            ? ServiceKeys.ETag(result.Revision)
            : throw new InconsistentStateException($"{key} has been changed since it was read", ServiceKeys.ETag(result.Results[0].Value?.ModRevision ?? 0), etag ?? "");
    }
}
