#:sdk Microsoft.NET.Sdk.Web
#:package Tenet.Hosting@2026.*-*
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Tenet.Client;
using Tenet.Hosting;

HostApplicationBuilder builder = Host.CreateApplicationBuilder();
builder.Logging.ClearProviders();
builder.AddTenetServer(configure: options => options.InMemory = true);
using IHost host = builder.Build();
await host.StartAsync();
TenetServer member = host.Services.GetRequiredService<TenetServer>();
await member.Started;
await using TenetClient client = member.CreateClient();
await client.Kv.PutAsync("greeting", "hello");
Console.WriteLine(await client.Kv.GetAsync("greeting"));
HealthReport health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
Console.WriteLine(string.Join(", ", health.Entries.Select(check => $"{check.Key}: {check.Value.Status}")));
await host.StopAsync();

// It prints:
// greeting = hello
// tenet-live: Healthy, tenet-ready: Healthy
