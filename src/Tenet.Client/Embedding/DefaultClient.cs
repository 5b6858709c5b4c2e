using Microsoft.Extensions.DependencyInjection;

namespace Tenet.Client.Embedding;

/// <summary>The registration of the client that a host gets with its member. It gives way to a client that the host registers itself.</summary>
internal sealed class DefaultClient(Func<IServiceProvider, TenetClient> create) : ServiceDescriptor(typeof(TenetClient), create, ServiceLifetime.Singleton)
{
    public static void RemoveFrom(IServiceCollection services)
    {
        if (services.OfType<DefaultClient>().FirstOrDefault() is { } registered)
            services.Remove(registered);
    }
}
