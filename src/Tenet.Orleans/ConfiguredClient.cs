using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Tenet.Orleans;

/// <summary>Finds the client for a section of Orleans' configuration. It uses the same setting names as Orleans' other providers.</summary>
internal static class ConfiguredClient
{
    /// <summary>
    /// Gets the service key of the client: <c>ServiceKey</c> names a client of the host, <c>ConnectionName</c> names one in the configuration, and
    /// <c>ConnectionString</c> describes one. Null if none is set, which means the host's client without a key.
    /// </summary>
    public static string? KeyOf(IServiceCollection services, IConfiguration configuration, IConfigurationSection section)
    {
        if (section["ServiceKey"] is { Length: > 0 } key)
            return key;
        if (section["ConnectionString"] is { Length: > 0 } text)
        {
            services.AddKeyedTenetClient(section.Path, new ConfigurationBuilder().AddInMemoryCollection([new($"ConnectionStrings:{section.Path}", text)]).Build());
            return section.Path;
        }

        if (section["ConnectionName"] is not { Length: > 0 } name)
            return null;
        services.AddKeyedTenetClient(name, configuration);
        return name;
    }
}
