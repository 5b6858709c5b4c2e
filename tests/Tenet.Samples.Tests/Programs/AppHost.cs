#:sdk Aspire.AppHost.Sdk@13.6.5
#:package Tenet.Aspire.Hosting@2026.*-*
// What Aspire itself says on the build machines of this repository.
#:property NoWarn=ASPIRE010;NU1603
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;

IDistributedApplicationBuilder builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { DisableDashboard = true });
builder.AddTenet("etcd");
await using DistributedApplication application = builder.Build();
await application.StartAsync();
ResourceEvent etcd = await application.Services.GetRequiredService<ResourceNotificationService>().WaitForResourceHealthyAsync("etcd");
Console.WriteLine($"etcd: {etcd.Snapshot.HealthStatus}");
await application.StopAsync();

// It prints:
// etcd: Healthy
