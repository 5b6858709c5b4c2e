using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Tenet.Bench.Http2;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench;

/// <summary>A server, the program that calls it from a command line, and the tool for its files.</summary>
internal sealed record ServerProgram(string Name, Executable Server, Executable Client, Executable Utility)
{
    public const string TenetName = "Tenet";
}

/// <summary>A server under load: a process, with its own data directory.</summary>
internal sealed class BenchServer : IDisposable
{
    public const string LargeQuota = "--quota-backend-bytes=68719476736";

    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(5);
    private readonly ServerProgram _program;
    private readonly Process _process;
    private readonly long _startedAt = Stopwatch.GetTimestamp();

    private BenchServer(ServerProgram program, Process process, int port)
    {
        _program = program;
        _process = process;
        Port = port;
    }

    /// <summary>Where it serves clients.</summary>
    public int Port { get; }

    public int ProcessId => _process.Id;

    /// <summary>The bytes that it has fetched from a disk, through mapped files too.</summary>
    public long ReadBytes => ProcFile.Field($"/proc/{_process.Id}/io", "read_bytes:");

    /// <summary>The bytes of page cache that it has made dirty, or written past it.</summary>
    public long WrittenBytes => ProcFile.Field($"/proc/{_process.Id}/io", "write_bytes:");

    public bool HasExited => _process.HasExited;

    /// <summary>Resident memory in MiB, as the system counts it: file pages that are mapped included.</summary>
    public double ResidentMebibytes => Kibibytes("VmRSS:") / 1024.0;

    /// <summary>The part of it that no file backs.</summary>
    public double AnonymousMebibytes => Kibibytes("RssAnon:") / 1024.0;

    /// <summary>How long it has kept a processor busy, in user and in system mode.</summary>
    public TimeSpan ProcessorTime => ProcessorClock.Read(_process.Id);

    /// <summary>Starts a server that is a cluster of its own and waits until a linearizable read is answered; also tells how long that took.</summary>
    public static async Task<(BenchServer Server, TimeSpan Took)> StartAsync(ServerProgram program, string directory)
    {
        BenchServer server = Start(program, directory, FreePort(), ["--listen-peer-urls", Url(FreePort())]);
        return (server, await server.WaitHealthyAsync());
    }

    /// <summary>Starts such a server, gives it and its start time to <paramref name="work"/>, and removes its data afterwards.</summary>
    public static async Task UseAsync(ServerProgram program, string directory, Func<BenchServer, TimeSpan, Task> work)
    {
        (BenchServer server, TimeSpan took) = await StartAsync(program, directory);
        using (server)
            await work(server, took);
        Directory.Delete(directory, recursive: true);
    }

    /// <summary>Starts a server with these flags besides its directory, its clients' URL and the log level.</summary>
    public static BenchServer Start(ServerProgram program, string directory, int port, IReadOnlyList<string> flags)
    {
        Process process = program.Server.Start(
            ["--data-dir", directory, "--listen-client-urls", Url(port), "--advertise-client-urls", Url(port), "--log-level", "error", .. flags]);
        return new BenchServer(program, process, port);
    }

    public static int FreePort()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    public static string Url(int port) => $"http://127.0.0.1:{port}";

    /// <summary>Waits until it answers a linearizable read; tells how long it took from the process's start.</summary>
    public async Task<TimeSpan> WaitHealthyAsync()
    {
        while (!await AnswersAsync())
        {
            if (_process.HasExited || Stopwatch.GetElapsedTime(_startedAt) > StartLimit)
                throw new InvalidOperationException($"{_program.Name} did not start");
            await Task.Delay(2);
        }

        return Stopwatch.GetElapsedTime(_startedAt);
    }

    /// <summary>SIGTERM, then the end.</summary>
    public async Task StopAsync()
    {
        await SignalAsync("TERM");
        await _process.WaitForExitAsync();
    }

    /// <summary>SIGKILL; returns at once.</summary>
    public void Kill() => _process.Kill();

    /// <summary>SIGSTOP: the process does nothing any more, its connections stay.</summary>
    public Task PauseAsync() => SignalAsync("STOP");

    public void Dispose()
    {
        if (!_process.HasExited)
            _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private async Task SignalAsync(string name)
    {
        using Process kill = Process.Start("sh", ["-c", $"kill -{name} {_process.Id}"]);
        await kill.WaitForExitAsync();
    }

    private async Task<bool> AnswersAsync()
    {
        using UnaryConnection probe = new("/etcdserverpb.KV/Range", 1, Requests.One(new RangeRequest { Key = ByteString.CopyFromUtf8("probe") }), false);
        try
        {
            await probe.ConnectAsync(Port);
            await probe.RunAsync();
            return probe.Failed == 0;
        }
        catch (Exception failure) when (failure is SocketException or IOException)
        {
            return false;
        }
    }

    private long Kibibytes(string name) => ProcFile.Field($"/proc/{_process.Id}/status", name);
}
