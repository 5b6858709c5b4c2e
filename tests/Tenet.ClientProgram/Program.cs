// What programs do with the client. PublishedProgramTests compiles it natively and trimmed, and reads what it prints.
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Tenet.Client;
using Tenet.Extensions.Configuration;

HostApplicationBuilder builder = Host.CreateApplicationBuilder();
builder.Logging.ClearProviders();
builder.Configuration["ConnectionStrings:etcd"] = args[0];
builder.Configuration["Tenet:Client:etcd:CallTimeout"] = "00:00:20";
builder.Configuration.AddTenet(args[0], "settings/", static options => options.Format = TenetValueFormat.Json);
builder.AddTenetClient("etcd");
builder.Services.AddTenetRegistration("program", "here");
using IHost host = builder.Build();
await host.StartAsync();

TenetClient client = host.Services.GetRequiredService<TenetClient>();
PutResult put = await client.Kv.PutAsync("greeting", "hello");
Console.WriteLine(await client.Kv.GetAsync("greeting"));
await foreach (WatchEvent change in client.Watch.EventsAsync(KeyRange.Single("greeting"), new WatchOptions { StartRevision = put.Revision }))
{
    Console.WriteLine($"{change.Kind} {change.Item.KeyText}");
    break;
}

await using (HeldLock held = await client.Locks.AcquireAsync("lock"))
    Console.WriteLine($"locked: {!held.Lost.IsCancellationRequested}");

while (builder.Configuration["Logging:Level"] != "Debug")
{
    await client.Kv.PutAsync("settings/Logging", """{ "Level": "Debug" }""");
    await Task.Delay(10);
}

Console.WriteLine("configured");
while ((await client.Kv.GetAsync("services/program/here")) is null)
    await Task.Delay(10);

Console.WriteLine("registered");
await host.StopAsync();
