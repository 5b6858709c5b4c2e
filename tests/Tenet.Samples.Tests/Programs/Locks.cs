#:package Tenet.DistributedLock@2026.*-*
#:package Microsoft.Extensions.Hosting@11.0.1
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

HostApplicationBuilder builder = Host.CreateApplicationBuilder();
builder.Configuration["ConnectionStrings:etcd"] = args[0];
builder.AddTenetClient("etcd");
builder.Services.AddTenetDistributedLocks();
using IHost host = builder.Build();
IDistributedLockProvider locks = host.Services.GetRequiredService<IDistributedLockProvider>();
await using IDistributedSynchronizationHandle held = await locks.AcquireLockAsync("invoices");
Console.WriteLine($"somebody else gets it: {await locks.TryAcquireLockAsync("invoices") is not null}");

// It prints:
// somebody else gets it: False
