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
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(2);
    private readonly string[] _arguments;

    /// <summary>Starts a server that logs only errors, to the terminal. Does not wait until it serves.</summary>
    public BenchServer(ServerProgram program, MemberArguments member, params string[] flags)
    {
        Port = member.ClientPort;
        _arguments = member.Build(["--log-level", "error", .. flags]);
        Process = RunningProgram.StartAttached(program.Server.Binary, _arguments);
    }

    public RunningProgram Process { get; private set; }

    /// <summary>Where it serves clients.</summary>
    public int Port { get; }

    /// <summary>The bytes that it has fetched from a disk, through mapped files too.</summary>
    public long ReadBytes => ProcFile.Field($"/proc/{Process.Id}/io", "read_bytes:");

    /// <summary>The bytes of page cache that it has made dirty, or written past it.</summary>
    public long WrittenBytes => ProcFile.Field($"/proc/{Process.Id}/io", "write_bytes:");

    /// <summary>Resident memory in MiB, as the system counts it: file pages that are mapped included.</summary>
    public double ResidentMebibytes => Kibibytes("VmRSS:") / 1024.0;

    /// <summary>The part of it that no file backs.</summary>
    public double AnonymousMebibytes => Kibibytes("RssAnon:") / 1024.0;

    /// <summary>How long it has kept a processor busy, in user and in system mode.</summary>
    public TimeSpan ProcessorTime => ProcessorClock.Read(Process.Id);

    /// <summary>Starts a server that is a cluster of its own and waits until a linearizable read is answered; also tells how long that took.</summary>
    public static async Task<(BenchServer Server, TimeSpan Took)> StartAsync(ServerProgram program, string directory)
    {
        BenchServer server = new(program, MemberArguments.OnFreePorts(directory));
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

    public static string Url(int port) => $"http://127.0.0.1:{port}";

    /// <summary>Waits until it answers a linearizable read; tells how long it took from the process's start.</summary>
    public Task<TimeSpan> WaitHealthyAsync() => Process.AnswersAsync(AnswersAsync, ProbeInterval, StartLimit);

    /// <summary>SIGTERM, then the end, however long a large database takes.</summary>
    public async Task StopAsync()
    {
        await Tool.SignalAsync(Process.Id, "TERM");
        await Process.Exit;
    }

    /// <summary>Kills it, if it runs, and starts it on the directory that it left. Does not wait until it serves.</summary>
    public void Restart()
    {
        Process.Dispose();
        Process = RunningProgram.StartAttached(Process.Binary, _arguments);
    }

    public void Dispose() => Process.Dispose();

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

    private long Kibibytes(string name) => ProcFile.Field($"/proc/{Process.Id}/status", name);
}
