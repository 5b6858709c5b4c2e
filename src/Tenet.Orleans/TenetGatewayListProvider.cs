using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;

namespace Tenet.Orleans;

/// <summary>Tells clients which silos accept them: the active ones with a gateway.</summary>
internal sealed class TenetGatewayListProvider(TenetMembershipTable table, IOptions<GatewayOptions> options) : IGatewayListProvider
{
    public TimeSpan MaxStaleness => options.Value.GatewayListRefreshPeriod;

    public bool IsUpdatable => true;

    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    public async Task<IList<Uri>> GetGateways() =>
    [
        .. (await table.ReadWithoutHeartbeatsAsync().ConfigureAwait(false)).Members
            .Select(static member => member.Item1)
            .Where(static silo => silo.Status == SiloStatus.Active && silo.ProxyPort != 0)
            .Select(static silo => SiloAddress.New(silo.SiloAddress.Endpoint.Address, silo.ProxyPort, silo.SiloAddress.Generation).ToGatewayUri()),
    ];
}
