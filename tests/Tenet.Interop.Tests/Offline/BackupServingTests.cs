using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Json;
using Tenet.Rpc.Http;

namespace Tenet.Interop.Tests.Offline;

/// <summary>Who gets the data that <c>tenetutl backup serve</c> has decrypted.</summary>
public sealed class BackupServingTests : IAsyncLifetime
{
    private const int Nobody = 65534;

    private readonly int _port = Ports.Next();
    private RunningProgram? _serving;

    /// <summary>The pages and JSON calls of a member. Only the paths of the pages' table are used.</summary>
    private static IEnumerable<string> Pages =>
        new MemberPages(null!, null!, new MetricRegistry(), NoLog.Instance, static _ => default).ForClients.Select(static page => page.Path).Concat(GatewayBindings.ByPath.Keys);

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>A command that is killed cannot end its member.</summary>
    public async Task DisposeAsync()
    {
        if (_serving is null)
            return;
        await _serving.StopAsync();
        await _serving.DisposeAsync();
    }

    [LinuxFact]
    public async Task The_same_user_is_served_and_no_route_answers_a_foreign_page_or_host()
    {
        await ServeAsync();
        foreach (AddressFamily family in Socket.OSSupportsIPv6 ? [AddressFamily.InterNetwork, AddressFamily.InterNetworkV6] : new[] { AddressFamily.InterNetwork })
        {
            using HttpClient own = Client(() => family == AddressFamily.InterNetwork ? NewSocket() : new Socket(SocketType.Stream, ProtocolType.Tcp));
            Assert.Equal(HttpStatusCode.OK, await StatusAsync(own, "/v3/maintenance/status"));
        }

        using HttpClient foreignPage = Client(NewSocket);
        foreignPage.DefaultRequestHeaders.Add("Origin", "http://other.example");
        using HttpClient foreignHost = Client(NewSocket);
        foreignHost.DefaultRequestHeaders.Host = $"other.example:{_port}";
        foreach (string path in Pages)
        {
            Assert.Equal((path, HttpStatusCode.Forbidden), (path, await StatusAsync(foreignPage, path)));
            Assert.Equal((path, HttpStatusCode.MisdirectedRequest), (path, await StatusAsync(foreignHost, path)));
        }
    }

    [AsRootFact]
    public async Task No_route_answers_another_Unix_user()
    {
        await ServeAsync();
        using HttpClient stranger = Client(SocketOfNobody);
        foreach (string path in Pages)
            await Assert.ThrowsAsync<HttpRequestException>(() => StatusAsync(stranger, path));
        foreach (string path in GatewayBindings.Methods.Values.Select(static method => $"/{method.Service.FullName}/{method.Name}"))
        {
            using HttpRequestMessage call = GrpcClient.Request(path, new ByteArrayContent(GrpcClient.Frame([])));
            await Assert.ThrowsAsync<HttpRequestException>(() => stranger.SendAsync(call));
        }
    }

    [AsRootFact]
    public async Task Another_Unix_user_is_served_by_the_flag()
    {
        await ServeAsync("--allow-other-users");
        using HttpClient other = Client(SocketOfNobody);
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(other, "/v3/maintenance/status"));
    }

    private static Socket NewSocket() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    /// <summary>A socket belongs to the file system user of the thread that makes it.</summary>
    private static Socket SocketOfNobody()
    {
        // The first socket of a process loads libraries, which that user may not read.
        NewSocket().Dispose();
        int own = setfsuid(Nobody);
        try
        {
            return NewSocket();
        }
        finally
        {
            _ = setfsuid(own);
        }
    }

    private static async Task<HttpStatusCode> StatusAsync(HttpClient http, string path)
    {
        using HttpRequestMessage request = new(GatewayBindings.ByPath.ContainsKey(path) ? HttpMethod.Post : HttpMethod.Get, path);
        using HttpResponseMessage answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return answer.StatusCode;
    }

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int setfsuid(int user);

    private HttpClient Client(Func<Socket> open)
    {
        return new HttpClient(new SocketsHttpHandler { UseProxy = false, ConnectCallback = ConnectAsync }) { BaseAddress = new Uri($"http://127.0.0.1:{_port}") };

        async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
        {
            Socket socket = open();
            await socket.ConnectAsync(IPAddress.Loopback, _port, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
    }

    private async Task ServeAsync(params string[] flags)
    {
        string sample = Path.Combine(SourceTree.Root, "tests/Tenet.Utl.Tests/Archives/version2");
        RunningProgram serving = _serving = RunningProgram.Start(
            Tenetutl.Program, ["backup", "serve", "--backup-url", $"file://{sample}", "--backup-key-file", sample + ".keys", $"--listen-client-urls=http://127.0.0.1:{_port}", .. flags]);
        using HttpClient own = Client(NewSocket);
        await Eventually.TrueAsync("the backup is served", async complaint => await StatusAsync(own, "/health") == HttpStatusCode.OK || complaint.Note(serving.Log));
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class AsRootFactAttribute : FactAttribute
    {
        public AsRootFactAttribute() => Skip = OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess ? null : "needs root on Linux, to act as a second Unix user";
    }
}
