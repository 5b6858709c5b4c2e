using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Net;

namespace Tenet.App;

/// <summary>The settings of distributed tracing.</summary>
/// <param name="Address">The address of a collector that accepts OTLP over gRPC.</param>
/// <param name="ServiceName">The service name, the same for all members.</param>
/// <param name="InstanceId">The name of this member; empty for none.</param>
/// <param name="SamplesPerMillion">The number of calls to trace out of each million, if the caller has not decided.</param>
internal sealed record TracingSettings(Uri Address, string ServiceName, string InstanceId, int SamplesPerMillion);

/// <summary>Sends traces of calls to a collector. The caller's decision in <c>traceparent</c> is respected, as in etcd.</summary>
internal static class Tracing
{
    private const double Million = 1_000_000;
    private const int AnswerBytesMax = 1 << 20;

    public static TracerProvider? Start(TracingSettings? settings, SinkHealth collector, ILog log)
    {
        if (settings is null)
            return null;
        Sampler own = settings.SamplesPerMillion == 0 ? new AlwaysOffSampler() : new TraceIdRatioBasedSampler(settings.SamplesPerMillion / Million);
        ResourceBuilder resource = ResourceBuilder.CreateEmpty()
            .AddEnvironmentVariableDetector()
            .AddService(settings.ServiceName, autoGenerateServiceInstanceId: false, serviceInstanceId: settings.InstanceId.Length > 0 ? settings.InstanceId : null);
        log.Debug(
            "distributed tracing enabled",
            new("address", settings.Address.Authority),
            new("service-name", settings.ServiceName),
            new("service-instance-id", settings.InstanceId),
            new("sampling-rate", settings.SamplesPerMillion));
        return Sdk.CreateTracerProviderBuilder()
            .SetResourceBuilder(resource)
            .SetSampler(new ParentBasedSampler(own))
            .AddSource("Tenet.*")
            .AddOtlpExporter(exporter =>
            {
                exporter.Endpoint = settings.Address;
                exporter.Protocol = OtlpExportProtocol.Grpc;
                exporter.HttpClientFactory = () => new HttpClient(new CollectorCalls(collector, log)) { Timeout = TimeSpan.FromMilliseconds(exporter.TimeoutMilliseconds) };
            })
            .Build();
    }

    /// <summary>Notes how each export fares, and logs the first failure of a series. The exporter has a bounded queue and a thread, but drops spans silently.</summary>
    private sealed class CollectorCalls(SinkHealth health, ILog log) : DelegatingHandler(Outgoing.OfProcess.Handler())
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            health.BeginWrite();
            try
            {
                HttpResponseMessage response = await base.SendAsync(request, cancellationToken);
                await response.Content.LoadIntoBufferAsync(AnswerBytesMax, cancellationToken);
                End(Refusal(response));
                return response;
            }
            catch (Exception failure)
            {
                End(failure is OperationCanceledException ? "no answer in time" : failure.GetBaseException().Message);
                throw;
            }
        }

        private static string? Refusal(HttpResponseMessage response)
        {
            if (!response.IsSuccessStatusCode)
                return $"the collector answers with HTTP status {response.StatusCode:D}";
            string? code = response.Headers.Concat(response.TrailingHeaders).FirstOrDefault(static header => header.Key == "grpc-status").Value?.FirstOrDefault();
            return code is null or "0" ? null : $"the collector answers with gRPC code {code}";
        }

        private void End(string? problem)
        {
            if (problem is not null && !health.HasFailed)
                log.Warn("failed to send traces; check --distributed-tracing-address and the collector", new("address", health.Place), new("error", problem));
            health.EndWrite(problem);
        }
    }
}
