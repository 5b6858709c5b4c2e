using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Ctl.Connection;
using Tenet.Interop.Tests.Processes;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Transport.Tls;

namespace Tenet.Interop.Tests.Tls;

/// <summary>Every part of Tenet that verifies certificates accepts and refuses the <see cref="Arrangements"/> that real etcd does, and fetches nothing.</summary>
public sealed class CertificateTableTests : IDisposable
{
    /// <summary>Debian builds etcd with the defaults of an old Go. These are the rules of today's.</summary>
    private static readonly Dictionary<string, string> TodaysGo = new() { ["GODEBUG"] = "x509negativeserial=0,rsa1024min=1" };
    private static readonly CallOptions Limit = new() { Timeout = TimeSpan.FromSeconds(60) };

    private readonly Scratch _scratch = new();
    private readonly TcpListener _linked = new(IPAddress.Loopback, 0);
    private readonly Process _shower = Tool.Start(ShownCertificatesFactAttribute.Python, [Path.Combine(AppContext.BaseDirectory, "Tls", "show_certificates.py")]);
    private readonly List<string> _differences = [];
    private readonly Arrangement[] _table;

    public CertificateTableTests()
    {
        _linked.Start();
        _table = [.. new Arrangements($"http://{_linked.LocalEndpoint}/ca").All()];
    }

    private string SentFile => _scratch["sent.pem"];

    private string TrustedFile => _scratch["trusted.pem"];

    [ShownCertificatesFact]
    [Trait("Run", "Long")]
    public async Task A_member_accepts_the_clients_that_etcd_accepts()
    {
        using TestAuthority authority = new(_scratch.Path);
        TestPair pair = authority.Issue("server", "server", "127.0.0.1");
        await File.WriteAllTextAsync(TrustedFile, string.Concat(_table.Select(static row => row.TrustedPem)));
        (int etcdPort, int subjectPort) = (Ports.Next(), Ports.Next());
        await using RunningProgram etcd = StartMember(Binaries.NewEtcd with { Variables = TodaysGo }, etcdPort, pair);
        await using RunningProgram subject = StartMember(Binaries.Subject, subjectPort, pair);
        await Task.WhenAll(etcd.ServesAsync(), subject.ServesAsync());
        foreach (Arrangement row in _table)
        {
            await File.WriteAllTextAsync(SentFile, row.SentPem);
            Compare(row, "etcd", row.IsAcceptedOfClient, await AskAsync($"connect {etcdPort} {SentFile}"));
            Compare(row, "the member", row.IsAcceptedOfClient, await AskAsync($"connect {subjectPort} {SentFile}"));
            if (!row.IsAcceptedOfClient)
                continue;
            string? failure = await FailureOfTenetctlAsync($"127.0.0.1:{etcdPort}", SentFile, authority.File);
            Compare(row, "etcd when tenetctl sends them", !row.IsCutWhenSent, failure is null ? "accepted" : "refused");
        }

        AssertNoDifference();
    }

    [ShownCertificatesFact]
    [Trait("Run", "Long")]
    public async Task Tools_client_and_peers_accept_the_servers_that_etcdctl_accepts()
    {
        foreach (Arrangement row in _table)
        {
            await File.WriteAllTextAsync(SentFile, row.SentPem);
            await File.WriteAllTextAsync(TrustedFile, row.TrustedPem);
            await ServeAsync(row, "etcdctl", EtcdctlAsync);
            await ServeAsync(row, "Tenet.Client", ClientAsync);
            string? ofTool = await ServeAsync(row, "tenetctl", (address, _) => FailureOfTenetctlAsync(address, "", TrustedFile));
            string? ofPeer = await ServeAsync(row, "a peer", (address, _) => FailureOfPeerAsync(address));
            if (!row.IsAcceptedOfServer && !Array.TrueForAll([ofTool, ofPeer], reason => $"{reason}".Contains(row.Refusal!, StringComparison.Ordinal)))
                _differences.Add($"{row.Title}: the reasons lack '{row.Refusal}': {ofTool}; {ofPeer}");
        }

        AssertNoDifference();
    }

    public void Dispose()
    {
        _shower.Kill();
        _shower.WaitForExit();
        _shower.Dispose();
        _linked.Dispose();
        _scratch.Dispose();
    }

    private RunningProgram StartMember(ServerBinary binary, int port, TestPair pair)
    {
        MemberArguments member = new(_scratch[$"data{port}"], $"https://127.0.0.1:{port}", Ports.NextUrl()) { ClientTls = MemberTls.Of(pair, TrustedFile) };
        return member.Alone().Start(binary, "--enable-grpc-gateway=false");
    }

    /// <summary>Shows the certificates to one client, which is cancelled as soon as it has decided.</summary>
    /// <returns>What the client says.</returns>
    private async Task<string?> ServeAsync(Arrangement row, string who, Func<string, CancellationToken, Task<string?>> call)
    {
        using CancellationTokenSource decided = new();
        Task<string?> said = call($"{row.Host}:{await AskAsync($"serve {SentFile}")}", decided.Token);
        Compare(row, who, row.IsAcceptedOfServer, await AnswerAsync());
        await decided.CancelAsync();
        return await said;
    }

    private async Task<string?> EtcdctlAsync(string address, CancellationToken decided)
    {
        using Process etcdctl = Tool.Start(
            Binaries.Etcdctl, ["--endpoints", $"https://{address}", "--cacert", TrustedFile, "--dial-timeout", "60s", "--command-timeout", "60s", "get", "a"], TodaysGo);
        await using (decided.Register(etcdctl.Kill))
            await etcdctl.WaitForExitAsync(CancellationToken.None);
        return null;
    }

    private async Task<string?> ClientAsync(string address, CancellationToken decided)
    {
        await using ClientInvoker client = new(new TenetClientOptions { Endpoints = [$"https://{address}"], TrustedCaFile = TrustedFile, DialTimeout = Limit.Timeout!.Value });
        return (await Record.ExceptionAsync(() => client.UnaryAsync(MaintenanceMethods.Status, new StatusRequest(), Limit, decided)))?.Message;
    }

    /// <summary>One attempt with the TLS settings of tenetctl. The program itself would go on trying until its deadline.</summary>
    private static async Task<string?> FailureOfTenetctlAsync(string address, string pairFile, string caFile)
    {
        SslClientAuthenticationOptions? tls = new TlsFiles(pairFile, pairFile, caFile, SkipVerify: false, InsecureTransport: true).Load();
        await using Channel channel = new($"https://{address}", new ChannelOptions { Tls = tls, DialTimeout = Limit.Timeout!.Value });
        return (await Record.ExceptionAsync(() => channel.UnaryAsync(MaintenanceMethods.Status, new StatusRequest(), Limit)))?.Message;
    }

    /// <summary>Connects as members and proxies do.</summary>
    private async Task<string?> FailureOfPeerAsync(string address)
    {
        Uri url = new($"https://{address}");
        using TcpClient connection = new();
        await connection.ConnectAsync(IPAddress.Loopback, url.Port);
        TlsClient peer = new(new TlsSettings { TrustedCaFile = TrustedFile }, new RecordingLog());
        return (await Record.ExceptionAsync(async () =>
        {
            await using Stream secured = await peer.OpenAsync(connection.GetStream(), url.Host, SslApplicationProtocol.Http2, CancellationToken.None);
            await secured.WriteAsync(new byte[1]);
            // Closing with unread data would reset the connection.
            _ = await secured.ReadAsync(new byte[1]);
        }))?.Message;
    }

    private async Task<string> AskAsync(string command)
    {
        await _shower.StandardInput.WriteLineAsync(command);
        return await AnswerAsync();
    }

    private async Task<string> AnswerAsync() =>
        await _shower.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException(await _shower.StandardError.ReadToEndAsync());

    private void Compare(Arrangement row, string who, bool accepted, string verdict)
    {
        if (verdict != (accepted ? "accepted" : "refused"))
            _differences.Add($"{row.Title}: {verdict} by {who}");
    }

    private void AssertNoDifference()
    {
        Assert.True(_differences.Count == 0, $"of {_table.Length} arrangements:\n{string.Join('\n', _differences)}");
        Assert.False(_linked.Pending(), "an address in a certificate was called");
    }
}

/// <summary>A test that needs Python beside real etcd.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ShownCertificatesFactAttribute : FactAttribute
{
    public const string Python = "/usr/bin/python3";

    public ShownCertificatesFactAttribute() => Skip = Binaries.Missing() ?? (File.Exists(Python) ? null : "needs the Debian package python3");
}
