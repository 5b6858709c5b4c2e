using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Tenet.Bench.Pages;

namespace Tenet.Bench.Kubernetes;

/// <summary>
/// Changes the CA of three members and their client under the load of an API server, in the steps of docs/operations/tls.md. A failed call, a
/// missing event, an election, or an old certificate that is still admitted fails the run.
/// </summary>
internal sealed class RotationBench(BenchOptions options, ServerProgram tenet, ResultTable table)
{
    private const int Members = 3;
    private const string Elections = "etcd_server_leader_changes_seen_total ";

    /// <summary>The manual's time for a member to finish a step.</summary>
    private static readonly TimeSpan StepTime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan EndMax = TimeSpan.FromSeconds(1);

    public async Task<Report> RunAsync()
    {
        foreach (LoadShape shape in ((LoadShape[])[LoadShape.Quiet, LoadShape.Busy]).Where(shape => options.WantsScenario(shape.Name)))
            await RotateAsync(shape);
        return table.ToReport();
    }

    /// <summary>Replaces a file as the manual advises.</summary>
    private static void Replace(string path, params string[] sources)
    {
        File.WriteAllLines(path + ".new", sources.Select(File.ReadAllText));
        File.Move(path + ".new", path, overwrite: true);
    }

    /// <summary>The parties take the step one after the other, so that each meets others that have not taken it.</summary>
    private static async Task StepAsync(TlsCluster cluster, Action<Certificates> step)
    {
        foreach (Certificates files in cluster.MemberFiles.Append(cluster.ClientFiles))
        {
            step(files);
            await Task.Delay(StepTime);
        }
    }

    private static void Require(bool condition, string problem)
    {
        if (!condition)
            throw new InvalidOperationException(problem);
    }

    private static async Task<SslStream> OpenAsync(string url, Certificates files, SslApplicationProtocol protocol)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, new Uri(url).Port);
        SslStream stream = new(new NetworkStream(socket, ownsSocket: true));
        SslClientAuthenticationOptions tls = files.ClientOptions();
        tls.ApplicationProtocols = [protocol];
        await stream.AuthenticateAsClientAsync(tls);
        return stream;
    }

    private static async Task<bool> IsAdmittedAsync(string url, Certificates files)
    {
        try
        {
            await using SslStream stream = await OpenAsync(url, files, SslApplicationProtocol.Http11);
            await stream.WriteAsync("GET /version HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"u8.ToArray());
            return await stream.ReadAsync(new byte[1]) > 0;
        }
        catch (Exception failure) when (failure is IOException or AuthenticationException)
        {
            return false;
        }
    }

    /// <summary>Gets the moment at which the member closes a connection that ignores GOAWAY.</summary>
    private static async Task<long> EndOfAsync(SslStream connection)
    {
        try
        {
            await connection.CopyToAsync(Stream.Null);
        }
        catch (IOException)
        {
            // A reset is an end too.
        }

        return Stopwatch.GetTimestamp();
    }

    private async Task RotateAsync(LoadShape shape)
    {
        string directory = DataDirectory.Fresh(options.Directory, "rotation");
        using TlsCluster cluster = await TlsCluster.StartAsync(tenet, Members, directory);
        Certificates old = cluster.ClientFiles.CopyTo(Path.Combine(directory, "old"));
        var next = Certificates.Write(Path.Combine(directory, "next"), "next-ca");
        using ApiServer load = new(cluster, shape);
        await load.StartAsync();
        double elections = await cluster.SumAsync(Elections);
        await Task.Delay(shape.CompactionInterval);
        _ = (load.Updates.Take(), load.Events.Take(), load.Lists.Take());

        await StepAsync(cluster, files => Replace(files.CaFile, old.CaFile, next.CaFile));
        await StepAsync(cluster, files =>
        {
            Replace(files.CertFile, next.CertFile);
            Replace(files.KeyFile, next.KeyFile);
        });
        Certificates stale = old with { CaFile = next.CaFile };
        await using SslStream stubborn = await OpenAsync(cluster.ClientUrls[0], stale, SslApplicationProtocol.Http2);
        await stubborn.WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0"u8.ToArray());
        Task<long> ended = EndOfAsync(stubborn);
        await Task.Delay(StepTime);
        Require(!ended.IsCompleted, "a connection with an old certificate was ended while its CA was trusted");
        long dropped = Stopwatch.GetTimestamp();
        await StepAsync(cluster, files => Replace(files.CaFile, next.CaFile));
        await load.StopAsync();

        TimeSpan untilEnd = Stopwatch.GetElapsedTime(dropped, await ended.WaitAsync(EndMax));
        Require(untilEnd < EndMax, $"a connection with an old certificate stayed open for {untilEnd}");
        Require(await cluster.SumAsync(Elections) == elections, "the leader has changed");
        foreach (string url in cluster.ClientUrls.Concat(cluster.PeerUrls))
        {
            Require(await IsAdmittedAsync(url, next), $"{url} refuses the new CA");
            Require(!await IsAdmittedAsync(url, stale), $"{url} admits the old CA");
        }

        double[] updates = load.Updates.Take();
        Add("updates", "", updates.Length);
        Add("events", "", load.Events.Take().Length);
        Add("lists", "", load.Lists.Take().Length);
        Add("connections that the client replaced", "", load.Reconnections);
        Add("update, median", "ms", updates[updates.Length / 2]);
        Add("update, slowest", "ms", updates[^1]);
        Add("end of a connection of the old CA", "ms", untilEnd.TotalMilliseconds);

        void Add(string figure, string unit, double value) => table.Add(tenet.Name, $"change of CA, {shape.Name}/s: {figure}", unit, value, 0, moreIsBetter: false);
    }
}
