using Microsoft.Extensions.Configuration;
using Tenet.Client;

namespace Tenet.Extensions.Configuration;

/// <summary>Creates a provider each time that the sources of a configuration change.</summary>
internal sealed class TenetConfigurationSource(Func<TenetClient> client, bool ownsClient, string prefix, TenetConfigurationOptions options) : IConfigurationSource
{
    public IConfigurationProvider Build(IConfigurationBuilder builder)
    {
        TenetClient reader = client();
        return new TenetConfigurationProvider(reader, ownsClient, prefix, options, new OwnMembers(builder, reader, options));
    }
}
