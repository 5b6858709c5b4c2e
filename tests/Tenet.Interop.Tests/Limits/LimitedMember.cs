using System.Globalization;
using Google.Protobuf;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;
using Tenet.TestSupport.Http2;

namespace Tenet.Interop.Tests.Limits;

/// <summary>A real member with <c>--memory-limit</c>.</summary>
internal sealed class LimitedMember : IAsyncDisposable
{
    public const int Mebibyte = 1 << 20;

    private readonly Scratch _scratch;
    private readonly HttpClient _http = new() { Timeout = Eventually.Limit };

    private LimitedMember(Scratch scratch, ServerProcess server, int peerPort)
    {
        _scratch = scratch;
        Server = server;
        PeerPort = peerPort;
    }

    public ServerProcess Server { get; }

    public int PeerPort { get; }

    public EtcdClient Client => Server.Client;

    public Uri Uri => new($"http://{Server.Endpoint}");

    public static Task<LimitedMember> StartAsync(int mebibytes, params string[] flags) => StartAsync(Binaries.Subject, [$"--memory-limit={mebibytes}MiB", .. flags]);

    public static Task<LimitedMember> StartAsync(ServerBinary program, params string[] flags) => StartAsync(program, new Scratch(), flags);

    /// <summary>Starts in the folder <c>data</c> of a scratch directory, which it then owns.</summary>
    public static async Task<LimitedMember> StartAsync(ServerBinary program, Scratch scratch, params string[] flags)
    {
        int peerPort = Ports.Next();
        string[] all = ["--listen-peer-urls", $"http://127.0.0.1:{peerPort}", .. flags];
        try
        {
            return new(scratch, await ServerProcess.StartAsync(program, scratch["data"], all), peerPort);
        }
        catch
        {
            scratch.Dispose();
            throw;
        }
    }

    public static ByteString Key(string text) => ByteString.CopyFromUtf8(text);

    /// <summary>The keys that begin with this name and a slash.</summary>
    public static RangeRequest Below(string name) => new() { Key = Key($"{name}/"), RangeEnd = Key($"{name}0") };

    public static void AssertRefused<T>(GrpcReply<T> reply, int status, string text)
    {
        Assert.Contains(text, reply.Text, StringComparison.Ordinal);
        Assert.Equal(status, reply.Status);
    }

    public static void AssertEnded(CallView call, int status, string text)
    {
        Assert.Equal($"status {status}", call.ToString());
        Assert.Contains(text, Uri.UnescapeDataString(call["grpc-message"] ?? ""), StringComparison.Ordinal);
    }

    /// <summary>An unread answer ends with UNAVAILABLE: by its trailers, or by a reset if it has begun.</summary>
    public static void AssertCutOff(CallView call, string text)
    {
        if (call.DataBytes > 0)
            Assert.Equal("reset RefusedStream", call.ToString());
        else
            AssertEnded(call, 14, text);
    }

    /// <summary>A connection whose streams take this many bytes and no more.</summary>
    public Http2Caller OpenWithWindow(uint window)
    {
        Http2Caller caller = Http2Caller.Open(Uri, (Setting.InitialWindowSize, window));
        caller.Refills = false;
        caller.GrowWindow(0, 1 << 30);
        caller.ReadUntil(() => caller.SettingsAcknowledged > 0);
        return caller;
    }

    public async Task PutAsync(string key, int valueBytes)
    {
        GrpcReply<PutResponse> reply = await Client.PutAsync(key, new string('x', valueBytes));
        Assert.Equal((0, ""), (reply.Status, reply.Text));
    }

    public Task AssertServesAsync() => AssertSurvivesAsync(static member => member.PutAsync("after", 1));

    /// <summary>Fails with the end of the member's log if a connection to it is lost.</summary>
    public async Task AssertSurvivesAsync(Func<LimitedMember, Task> load)
    {
        try
        {
            await load(this);
        }
        catch (Exception gone) when (gone is HttpRequestException or System.Net.Sockets.SocketException or TimeoutException)
        {
            await Server.KillAsync();
            Assert.Fail($"{gone}\nThe member said:\n{RunningProgram.LastLines(Server.Log, 30)}");
        }
    }

    public async Task<string[]> MetricsAsync() => (await _http.GetStringAsync(new Uri(Uri, "/metrics"))).Split('\n');

    public async Task<double> MetricAsync(string name) =>
        double.Parse((await MetricsAsync()).Single(line => line.StartsWith($"{name} ", StringComparison.Ordinal))[name.Length..], CultureInfo.InvariantCulture);

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await Server.DisposeAsync();
        _scratch.Dispose();
    }
}
