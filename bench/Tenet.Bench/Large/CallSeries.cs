using System.Diagnostics;
using Tenet.Bench.Http2;
using Tenet.Bench.Kubernetes;

namespace Tenet.Bench.Large;

/// <summary>Starts a call, and invokes <paramref name="done"/> when its whole answer is checked.</summary>
internal delegate void CheckedCall(GrpcConnection connection, Action done);

/// <summary>The mean cost of a call.</summary>
/// <param name="CpuTime">Of the server.</param>
/// <param name="Time">Until the whole answer has arrived.</param>
internal readonly record struct CallCost(TimeSpan CpuTime, TimeSpan Time);

/// <summary>Makes one call after the other on a new connection, for a given time and at least once.</summary>
internal static class CallSeries
{
    /// <summary>Watches stay open until the series ends, and a connection takes only so many.</summary>
    private const int CallsMax = 500;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Beat = TimeSpan.FromMilliseconds(100);

    /// <summary>Connects with TLS if it gets certificates. Each call but a watch must name its method.</summary>
    public static async Task<CallCost> MeasureAsync(BenchServer server, Certificates? tls, CheckedCall call, TimeSpan time = default)
    {
        using GrpcConnection connection = new("/etcdserverpb.Watch/Watch") { Reconnect = static () => throw new IOException("the server is closing the connection") };
        if (tls is null)
            await connection.ConnectAsync(server.Port);
        else
            connection.Connect(server.Port, tls.ClientOptions());

        int calls = 0;
        TimeSpan before = server.ProcessorTime;
        var clock = Stopwatch.StartNew();
        call(connection, Next);
        await ConnectionLoop.RunAsync([connection], () => clock.Elapsed < time + AnswerTimeout ? Beat : throw new TimeoutException("a call has no whole answer"));
        return new CallCost((server.ProcessorTime - before) / calls, clock.Elapsed / calls);

        void Next()
        {
            calls++;
            connection.IsClosed = calls == CallsMax || clock.Elapsed >= time;
            if (!connection.IsClosed)
                call(connection, Next);
        }
    }
}
