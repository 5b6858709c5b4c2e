using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Tenet.Failures.Tests.Subjects;

/// <summary>A host that registers its address, as others see it.</summary>
internal sealed class RegistrationSubject(Scenario scenario) : Subject(scenario)
{
    private const string Address = "api-1:8080";
    private const string Key = $"services/api/{Address}";

    private IHost? _host;
    private KeyValue _first = null!;

    public override async Task StartAsync()
    {
        _host = new HostBuilder().ConfigureServices(services => services.AddSingleton(Client).AddTenetRegistration("api", Address, TimeToLive)).Build();
        await _host.StartAsync();
        await Wait.UntilAsync(async () => await Site.ListAsync(Key) is [{ ValueText: Address }]);
        _first = Assert.Single(await Site.ListAsync(Key));
    }

    public override async Task DuringAsync()
    {
        if (Failure == Failure.CompactionInAnOutage)
            await Site.DeleteAsync(Key);
        if (Failure is Failure.ChangedRoles or Failure.Disposal)
            await IsGoneAsync();
        if (Failure == Failure.Disposal)
            await StopHostAsync();
    }

    public override async Task AfterAsync()
    {
        if (Failure is Failure.SilentEndpoint or Failure.FrozenLeader or Failure.BlockedPool)
            Assert.Equal(_first.ModRevision, Assert.Single(await Site.ListAsync(Key)).ModRevision);
        else
            await Wait.UntilAsync(async () => await Site.ListAsync(Key) is [{ ValueText: Address } again] && again.LeaseId != _first.LeaseId);
        await StopHostAsync();
        await IsGoneAsync();
    }

    public override ValueTask DisposeAsync()
    {
        _host?.Dispose();
        return base.DisposeAsync();
    }

    private Task IsGoneAsync() => Wait.UntilAsync(async () => await Site.ListAsync(Key) is []);

    private Task StopHostAsync()
    {
        Assert.False(_host!.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested, "the failure stopped the host");
        return _host.StopAsync();
    }
}
