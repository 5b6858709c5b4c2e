using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Tenet.Orleans;

/// <summary>Finds the client that a section of Orleans' configuration names, by the settings that Orleans' other providers have.</summary>
internal static class ConfiguredClient
{
    /// <summary>
    /// The service key of the client: <c>ServiceKey</c> names one of the host's, <c>ConnectionName</c> one in the configuration, and
    /// <c>ConnectionString</c> describes one. Null, if there is none of them, for the host's client without a key.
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
