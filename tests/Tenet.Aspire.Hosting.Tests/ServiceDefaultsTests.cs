using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using Tenet.Client;

namespace Tenet.Aspire.Hosting.Tests;

/// <summary>A project of an Aspire application exports metrics and traces and maps health checks in its service defaults.</summary>
public sealed class ServiceDefaultsTests
{
    [Fact]
    public async Task Service_defaults_get_the_clients_traces_metrics_and_health_check_without_setup()
    {
        ConcurrentQueue<string> seen = new();
        HostApplicationBuilder project = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        project.Services.AddOpenTelemetry()
            .WithTracing(traces => traces.AddProcessor(new SimpleActivityExportProcessor(new Recorder<Activity>(seen, static span => span.DisplayName))))
            .WithMetrics(metrics => metrics.AddReader(new BaseExportingMetricReader(new Recorder<Metric>(seen, static metric => metric.Name))));
        // Nobody listens there: a call that fails is observed too.
        project.Configuration["ConnectionStrings:etcd"] = $"127.0.0.1:{Ports.Next()}";
        project.AddTenetClient("etcd", static options => options.CallTimeout = TimeSpan.FromMilliseconds(100));
        using IHost host = project.Build();
        await host.StartAsync();
        await Assert.ThrowsAsync<UnavailableException>(() => host.Services.GetRequiredService<TenetClient>().Kv.PutAsync("greeting", "hello"));
        HealthReport health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        host.Services.GetRequiredService<MeterProvider>().ForceFlush();

        Assert.Contains("etcdserverpb.KV/Put", seen);
        Assert.Contains("tenet.client.call.duration", seen);
        Assert.Equal(HealthStatus.Unhealthy, health.Entries["tenet:etcd"].Status);
    }

    private sealed class Recorder<T>(ConcurrentQueue<string> seen, Func<T, string> name) : BaseExporter<T>
        where T : class
    {
        public override ExportResult Export(in Batch<T> batch)
        {
            foreach (T item in batch)
                seen.Enqueue(name(item));
            return ExportResult.Success;
        }
    }
}
