using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Transports;

/// <summary>A variable makes the runtime behave as on a kernel without IPv6.</summary>
public sealed class WithoutIpv6Tests
{
    [Theory]
    [InlineData("0.0.0.0")]
    [InlineData("[::]")]
    public async Task A_wildcard_listens_on_IPv4_alone(string host)
    {
        using Scratch scratch = new();
        ServerBinary tenet = Binaries.Subject;
        ServerBinary withoutIpv6 = tenet with { FileName = "env", Prefix = ["DOTNET_SYSTEM_NET_DISABLEIPV6=1", tenet.FileName, .. tenet.Prefix] };
        int port = Ports.Next();
        await using ServerProcess server = await ServerProcess.StartAsync(withoutIpv6, scratch["data"], "--listen-client-urls", $"http://{host}:{port}");

        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
        Assert.Contains("etcdserver", await http.GetStringAsync(new Uri($"http://127.0.0.1:{port}/version")), StringComparison.Ordinal);
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetStringAsync(new Uri($"http://[::1]:{port}/version")));
    }
}
