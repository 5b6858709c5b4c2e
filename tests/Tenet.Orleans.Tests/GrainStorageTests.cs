using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using Tenet.Client;
using Tenet.Orleans.Tests.Servers;
using Tenet.Orleans.Tests.Silos;

namespace Tenet.Orleans.Tests;

[Collection(SharedServersCollection.Name)]
public sealed class GrainStorageTests(SharedServers servers) : IDisposable
{
    private static readonly GrainId s_grain = GrainId.Parse("user/ann");

    private readonly ServiceProvider _services = new ServiceCollection().AddSerializer().BuildServiceProvider();

    public void Dispose() => _services.Dispose();

    [Theory]
    [InlineData(ServerKind.Tenet)]
    [OnEtcd]
    public async Task A_state_is_written_and_cleared_only_as_it_was_read(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        TenetGrainStorage storage = new(client, new ClusterOptions { ServiceId = Guid.NewGuid().ToString("N") }, "test", new TextSerializer(), _services.GetRequiredService<IActivatorProvider>());
        GrainState<Count> one = new(), other = new();
        await storage.ReadStateAsync("count", s_grain, one);
        await storage.ReadStateAsync("count", s_grain, other);
        Assert.Equal((false, 0, null), (one.RecordExists, one.State!.Value, one.ETag));
        one.State.Value = 7;

        await storage.WriteStateAsync("count", s_grain, one);
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("count", s_grain, other));

        await storage.ReadStateAsync("count", s_grain, other);
        Assert.Equal((true, 7, one.ETag), (other.RecordExists, other.State!.Value, other.ETag));
        await storage.WriteStateAsync("count", s_grain, other);
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.ClearStateAsync("count", s_grain, one));
        await storage.ClearStateAsync("count", s_grain, other);
        Assert.Equal((false, 0, null), (other.RecordExists, other.State.Value, other.ETag));
        await storage.ReadStateAsync("count", s_grain, one);
        Assert.False(one.RecordExists);
        await storage.WriteStateAsync("count", s_grain, other);
    }

    private sealed class TextSerializer : IGrainStorageSerializer
    {
        public BinaryData Serialize<T>(T? input) => BinaryData.FromObjectAsJson(input);

        public T Deserialize<T>(BinaryData input) => input.ToObjectFromJson<T>()!;
    }
}
