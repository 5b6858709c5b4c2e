using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Tenet.Bench.Cluster;
using Tenet.Foundation.Files;

namespace Tenet.Bench.Latency;

/// <summary>What no server can save: one synced write, and round trips. All are medians in milliseconds, at the pace of the benchmark's calls.</summary>
internal static class Floor
{
    private const int Samples = 201;

    /// <summary>Appends into a file that was written before.</summary>
    public static double SyncedWrite(string folder, int bytes)
    {
        string path = Path.Combine(folder, "floor");
        using IFile file = OsFileSystem.Instance.Open(path, FileOpenMode.CreateNew, FileAccess.ReadWrite);
        byte[] record = new byte[bytes];
        for (int number = 0; number < Samples; number++)
            file.Write(record, (long)number * bytes);
        file.Sync();
        double median = Median(number =>
        {
            file.Write(record, (long)number * bytes);
            file.SyncData();
        });
        File.Delete(path);
        return median;
    }

    /// <summary>Sends so many bytes, and gets one back.</summary>
    /// <param name="oneWay">The delay of a <see cref="DelayedLink"/>; null for none.</param>
    /// <param name="bytes">The size of the question.</param>
    public static double RoundTrip(TimeSpan? oneWay, int bytes)
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        int port = ((IPEndPoint)listener.LocalEndpoint).Port;
        using DelayedLink? link = oneWay is { } delay ? new DelayedLink(port, delay) : null;
        using TcpClient client = new(IPAddress.Loopback.ToString(), link?.Port ?? port) { NoDelay = true };
        using TcpClient server = listener.AcceptTcpClient();
        Thread answering = new(() => Answer(server.GetStream(), bytes));
        answering.Start();
        byte[] question = new byte[bytes];
        double median = Median(_ =>
        {
            client.GetStream().Write(question);
            client.GetStream().ReadByte();
        });
        answering.Join();
        return median;
    }

    private static void Answer(NetworkStream stream, int bytes)
    {
        byte[] question = new byte[bytes];
        for (int number = 0; number < Samples; number++)
        {
            stream.ReadExactly(question);
            stream.WriteByte(0);
        }
    }

    private static double Median(Action<int> work)
    {
        long began = Stopwatch.GetTimestamp();
        double[] times = new double[Samples];
        for (int number = 0; number < Samples; number++)
        {
            Sleep.Until(began + number * Stopwatch.Frequency / LatencyBench.CallsPerSecond);
            long startedAt = Stopwatch.GetTimestamp();
            work(number);
            times[number] = Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds;
        }

        return times.Order().ElementAt(Samples / 2);
    }
}
