using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using Tenet.Client;
using Tenet.Hosting.Testing;
using Tenet.Orleans.Tests.Silos;
using Tenet.Protocol.Errors;

namespace Tenet.Orleans.Tests;

public sealed class FailureTests : IDisposable
{
    private readonly ServiceProvider _services = new ServiceCollection().AddSerializer().BuildServiceProvider();

    public void Dispose() => _services.Dispose();

    [Fact]
    public async Task The_caller_of_a_grain_learns_why_a_state_was_not_written_or_read()
    {
        await using TenetTestCluster cluster = await TenetTestCluster.StartAsync(1);
        await using TenetClient client = cluster.CreateClient();
        await using TestSilo silo = await TestSilo.StartAsync(cluster.CreateClient(), "shop");
        await using TestSilo caller = await TestSilo.ConnectAsync(cluster.CreateClient(), "shop");
        const string States = "orleans/shop/storage/Default/count/counter/";
        await client.Kv.PutAsync(States + "bob", "not JSON");

        OrleansException damaged = await Assert.ThrowsAsync<OrleansException>(caller.Grains.GetGrain<ICounterGrain>("bob").AddAsync);
        OrleansException large = await Assert.ThrowsAsync<OrleansException>(() => caller.Grains.GetGrain<ICounterGrain>("ann").NoteAsync(1_600_000));

        Assert.Matches($"^failed: reading {States}bob: .*Json", damaged.Message);
        Assert.Equal($"too large: writing {States}ann: etcdserver: request is too large", large.Message);
    }

    [Fact]
    public async Task Every_method_of_every_provider_reports_a_denial()
    {
        await using TenetTestCluster cluster = await TenetTestCluster.StartAsync(1);
        await using TenetClient root = cluster.CreateClient();
        await root.Auth.AddUserAsync("root");
        await root.Auth.GrantRoleAsync("root", "root");
        await root.Auth.AddUserAsync("guest", "secret");
        await root.Auth.EnableAsync();
        await using TenetClient client = cluster.CreateClient(static options => (options.User, options.Password) = ("guest", "secret"));

        foreach (Func<Task> call in Calls(client))
            Assert.Matches("^denied: .* orleans/shop/.*: etcdserver: permission denied$", await ReceivedAsync(call));
    }

    [Theory]
    [InlineData(typeof(UnavailableException), "unavailable")]
    [InlineData(typeof(OutcomeUnknownException), "outcome unknown")]
    [InlineData(typeof(NoSpaceException), "no space")]
    [InlineData(typeof(RevisionCompactedException), "compacted")]
    [InlineData(typeof(ClientDisposedException), "disposed")]
    public async Task The_message_begins_with_the_kind(Type type, string kind)
    {
        Exception failure = (Exception)Activator.CreateInstance(type, StatusCode.Unknown, "cause", null)!;
        Assert.Equal($"{kind}: writing key: cause", await ReceivedAsync(() => Failures.TranslateAsync("writing", "key", () => Task.FromException(failure))));
    }

    [Theory]
    [InlineData(StatusCode.Unavailable)]
    [InlineData(StatusCode.DeadlineExceeded)]
    public async Task The_outcome_stays_unknown_if_the_repetition_of_a_write_fails(StatusCode code)
    {
        await using TenetTestCluster cluster = await TenetTestCluster.StartAsync(1);
        await using TenetClient client = cluster.CreateClient();
        Queue<Exception> failures = new([new OutcomeUnknownException(code, "cut"), new UnavailableException(StatusCode.DeadlineExceeded, "no answer")]);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.RepeatedAsync(() => Task.FromException<bool>(failures.Dequeue())));
        Assert.Empty(failures);
    }

    /// <summary>The message of a call's exception, after Orleans has sent it to another process.</summary>
    private async Task<string> ReceivedAsync(Func<Task> call)
    {
        Serializer serializer = _services.GetRequiredService<Serializer>();
        Exception thrown = await Assert.ThrowsAsync<OrleansException>(call);
        Assert.Null(thrown.InnerException);
        return serializer.Deserialize<Exception>(serializer.SerializeToArray(thrown))!.Message;
    }

    private Func<Task>[] Calls(TenetClient client)
    {
        IOptions<ClusterOptions> options = Options.Create(new ClusterOptions { ServiceId = "shop" });
        TenetMembershipTable table = new(client, options);
        TenetReminderTable reminders = new(client, options);
        TenetGrainDirectory directory = new(client, options.Value, "test");
        TenetGrainStorage storage = new(
            client, options.Value, "test", new OrleansGrainStorageSerializer(_services.GetRequiredService<Serializer>()), _services.GetRequiredService<IActivatorProvider>());
        GrainId grain = GrainId.Parse("user/ann");
        MembershipEntry silo = new() { SiloAddress = SiloAddress.FromParsableString("10.0.0.7:11111@1") };
        GrainAddress address = new() { GrainId = grain, SiloAddress = silo.SiloAddress };
        return
        [
            () => table.InitializeMembershipTable(true),
            table.ReadAll,
            () => table.ReadRow(silo.SiloAddress),
            () => table.InsertRow(silo, new TableVersion(1, "0")),
            () => table.UpdateRow(silo, "1", new TableVersion(1, "0")),
            () => table.UpdateIAmAlive(silo),
            () => table.CleanupDefunctSiloEntries(DateTimeOffset.UtcNow),
            () => table.DeleteMembershipTableEntries("test"),
            new TenetGatewayListProvider(table, Options.Create(new GatewayOptions())).GetGateways,
            () => reminders.ReadRows(grain),
            () => reminders.ReadRows(0, 0),
            () => reminders.ReadRow(grain, "daily"),
            () => reminders.UpsertRow(new ReminderEntry { GrainId = grain, ReminderName = "daily" }),
            () => reminders.RemoveRow(grain, "daily", "1"),
            reminders.TestOnlyClearTable,
            () => directory.Register(address),
            () => directory.Lookup(grain),
            () => directory.Unregister(address),
            () => directory.UnregisterSilos([silo.SiloAddress]),
            () => storage.ReadStateAsync("count", grain, new GrainState<int>()),
            () => storage.WriteStateAsync("count", grain, new GrainState<int>()),
            () => storage.ClearStateAsync("count", grain, new GrainState<int>()),
        ];
    }
}
