using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Orleans.Providers;
using Tenet.Orleans;

[assembly: RegisterProvider("Tenet", "Clustering", "Silo", typeof(ConfiguredClustering))]
[assembly: RegisterProvider("Tenet", "Clustering", "Client", typeof(ConfiguredClustering))]
[assembly: RegisterProvider("Tenet", "Reminders", "Silo", typeof(ConfiguredReminders))]
[assembly: RegisterProvider("Tenet", "GrainDirectory", "Silo", typeof(ConfiguredGrainDirectory))]
[assembly: RegisterProvider("Tenet", "GrainStorage", "Silo", typeof(ConfiguredGrainStorage))]

namespace Tenet.Orleans;

/// <summary>The provider builder for <c>Orleans:Clustering:ProviderType</c> = <c>Tenet</c>.</summary>
internal sealed class ConfiguredClustering : IProviderBuilder<ISiloBuilder>, IProviderBuilder<IClientBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseTenetClustering(ConfiguredClient.KeyOf(builder.Services, builder.Configuration, configurationSection));

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseTenetClustering(ConfiguredClient.KeyOf(builder.Services, builder.Configuration, configurationSection));
}

/// <summary>The same for <c>Orleans:Reminders</c>.</summary>
internal sealed class ConfiguredReminders : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseTenetReminderService(ConfiguredClient.KeyOf(builder.Services, builder.Configuration, configurationSection));
}

/// <summary>The same for <c>Orleans:GrainDirectory:NAME</c>.</summary>
internal sealed class ConfiguredGrainDirectory : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.AddTenetGrainDirectory(name!, ConfiguredClient.KeyOf(builder.Services, builder.Configuration, configurationSection));
}

/// <summary>The same for <c>Orleans:GrainStorage:NAME</c>.</summary>
internal sealed class ConfiguredGrainStorage : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.AddTenetGrainStorage(name!, ConfiguredClient.KeyOf(builder.Services, builder.Configuration, configurationSection));
}
