using Microsoft.Extensions.Configuration;
using Tenet.Client;

namespace Tenet.Extensions.Configuration;

/// <summary>Creates a provider each time that the sources of a configuration change.</summary>
internal sealed class TenetConfigurationSource(Func<TenetClient> client, bool ownsClient, string prefix, TenetConfigurationOptions options) : IConfigurationSource
{
    public IConfigurationProvider Build(IConfigurationBuilder builder) => new TenetConfigurationProvider(client(), ownsClient, prefix, options);
}
