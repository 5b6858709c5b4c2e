// A host with an embedded member, which misbehaves on command. It answers each line of standard input with one line, and ends when that closes.
// Its log goes to standard error. This thread never waits for the pool, except in calls of the client.
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Tenet.Client;
using Tenet.Hosting;
using Tenet.HostProgram;

// The runtime has raised the soft limit to the hard one.
if (Environment.GetEnvironmentVariable("SOFT_FILE_LIMIT") is { } files)
    Process.Start("prlimit", [$"--pid={Environment.ProcessId}", $"--nofile={files}:"]).WaitForExit();
using Troubles troubles = new();
using ForcedCollections collections = new();
HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new() { Args = args });
builder.Logging.AddProvider(troubles);
builder.AddTenetServer();
using IHost host = builder.Build();
host.Start();
TenetServer server = host.Services.GetRequiredService<TenetServer>();
using TenetClient client = server.CreateClient();
HeldLock? held = null;
while (Console.ReadLine() is { } line)
    Console.WriteLine(Obey(line.Split(' ')));
host.StopAsync().Wait();

object Obey(string[] words) => words switch
{
    ["begin", string trouble] => troubles.Begin(trouble),
    ["end"] => troubles.End(),
    ["exhaust-heap"] => Troubles.ExhaustHeap(until: server.Failure),
    ["large-garbage"] => LargeGarbage.CountRefusals(),
    ["lock", string name] => (held = client.Locks.AcquireAsync(name, new LockOptions { TimeToLive = TimeSpan.FromSeconds(8) }).Result).IsHeld,
    ["holds"] => held!.IsHeld,
    ["check", string name] => Check(name),
    ["failure"] => server.Failure.IsCompleted ? server.Failure.Result : "none",
    ["restart"] => server.StartAsync(default).IsCompleted,
    ["forced-collections"] => collections.Count,
    ["file-limit"] => File.ReadLines("/proc/self/limits").Single(static line => line.StartsWith("Max open files", StringComparison.Ordinal)),
    ["live-heap"] => GC.GetTotalMemory(forceFullCollection: true) >> 20,
    _ => throw new ArgumentException($"unknown command {words[0]}"),
};

// Without HealthCheckService, which needs the pool and the logger.
string Check(string name)
{
    HealthCheckRegistration check = host.Services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations.Single(one => one.Name == name);
    Task<HealthCheckResult> result = check.Factory(host.Services).CheckHealthAsync(new() { Registration = check });
    return result.Wait(TimeSpan.FromSeconds(2)) ? $"{result.Result.Status} {result.Result.Description}".Trim().ReplaceLineEndings(" ") : "no answer";
}
