using System.Net;
using System.Net.Sockets;
using Tenet.App.Logging;
using Tenet.CommandLine;
using Tenet.Foundation.Logging;
using Tenet.Client.Discovery;
using Tenet.Proxy.Forwarding;
using Tenet.Transport.Tls;
using ShownSettings = Tenet.Hosting.Settings.ShownSettings;

namespace Tenet.App.Proxies;

/// <summary><c>gateway start</c>: forwards TCP connections to etcd servers.</summary>
internal sealed class GatewayCommand
{
    private readonly FlagSet _flags;
    private readonly Flag<string> _listenAddr;
    private readonly Flag<string> _discoverySrv;
    private readonly Flag<string> _discoverySrvName;
    private readonly Flag<bool> _insecureDiscovery;
    private readonly Flag<string> _trustedCaFile;
    private readonly Flag<IReadOnlyList<string>> _endpoints;
    private readonly Flag<TimeSpan> _retryDelay;

    private GatewayCommand(FlagSet flags)
    {
        _flags = flags;
        _listenAddr = flags.Text("listen-addr", "127.0.0.1:23790", "address (host:port) to listen on for clients");
        _discoverySrv = flags.Text("discovery-srv", "", "DNS domain whose SRV records list the etcd endpoints");
        _discoverySrvName = flags.Text("discovery-srv-name", "", "suffix of the SRV service names: with x, _etcd-client-x is looked up instead of _etcd-client");
        _insecureDiscovery = flags.Switch("insecure-discovery", false, "accept endpoints from SRV records without verifying that their certificates belong to the domain");
        _trustedCaFile = flags.Text("trusted-ca-file", "", "path of the CA certificates that verify the certificates of discovered endpoints (PEM)");
        _endpoints = flags.List("endpoints", ["127.0.0.1:2379"], "comma-separated etcd endpoints to forward connections to; ignored if --discovery-srv finds any");
        _retryDelay = flags.Duration("retry-delay", TimeSpan.FromMinutes(1), "time to wait before an endpoint that could not be reached is tried again");
    }

    public static Command Create()
    {
        Command start = new("start", "start the gateway")
        {
            Example = "tenet gateway start --endpoints 10.0.0.1:2379,10.0.0.2:2379",
        };
        start.Run = new GatewayCommand(start.Flags).RunAsync;
        return new Command("gateway <subcommand>", "Forwards TCP connections to the members")
        {
            Group = CommandGroups.Proxies,
        }.Add(start);
    }

    private async Task<int> RunAsync(Invocation invocation)
    {
        using ProcessLog log = LogSettings.Default.Open(TimeProvider.System);
        log.Info("Running: ", new LogField("args", (string[])["tenet", "gateway", "start", .. _flags.All.Where(static flag => flag.IsGiven).Select(Shown)]));
        try
        {
            IReadOnlyList<GatewayEndpoint> servers = await ServersAsync(invocation, log);
            IPEndPoint listen = await ListenAddressAsync(invocation);
            await CheckServersAsync(invocation, servers, listen, log);
            if (servers.Count == 0)
                throw Refusal(invocation, "no endpoints found");
            await using TcpGateway gateway = TcpGateway.Start(listen, servers, _retryDelay.Value, log);
            return await ProxyProcess.UntilStoppedAsync(invocation, log);
        }
        catch (SocketException failure)
        {
            string reason = failure.SocketErrorCode == SocketError.AddressAlreadyInUse ? "address already in use" : failure.Message;
            throw ProxyProcess.Refusal(invocation, $"listen tcp {_listenAddr.Value}: bind: {reason}");
        }
        catch (Exception failure) when (failure is IOException or TlsSettingsException)
        {
            throw ProxyProcess.Refusal(invocation, failure.Message);
        }
    }

    private static string Shown(Flag flag) =>
        $"--{flag.Name}={ShownSettings.Value(flag.Name, flag is Flag<IReadOnlyList<string>> list ? string.Join(',', list.Value) : flag.ValueText)}";

    private async Task<IReadOnlyList<GatewayEndpoint>> ServersAsync(Invocation invocation, ILog log)
    {
        ServerDiscovery discovery = new(SrvRecords.OfSystem(), log);
        IReadOnlyList<(string Url, GatewayEndpoint Server)> found =
            await discovery.FindAsync(_discoverySrv.Value, _discoverySrvName.Value, _trustedCaFile.Value, _insecureDiscovery.Value, invocation.Cancellation);
        return found.Count > 0 ? [.. found.Select(static one => one.Server)] : [.. _endpoints.Value.Select(endpoint => Parse(invocation, endpoint))];
    }

    private static GatewayEndpoint Parse(Invocation invocation, string endpoint)
    {
        // The gateway forwards TCP, so the scheme does not matter.
        string address = Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? url) && url.Authority.Length > 0 ? url.Authority : endpoint;
        return HostAndPort.Parse(address) is { Host.Length: > 0 } parts
            ? new GatewayEndpoint(parts.Host, parts.Port)
            : throw Refusal(invocation, $"error parsing endpoint \"{ShownSettings.Refused(address)}\"", newLine: false);
    }

    private async Task<IPEndPoint> ListenAddressAsync(Invocation invocation)
    {
        if (HostAndPort.Parse(_listenAddr.Value) is not { } parts)
            throw Refusal(invocation, $"failed to validate listen address: {_listenAddr.Value}");
        if (await AddressesAsync(parts.Host, invocation.Cancellation) is not [IPAddress address, ..])
            throw Refusal(invocation, $"failed to resolve listen host: {parts.Host}");
        return new IPEndPoint(address, parts.Port);
    }

    /// <summary>Refuses an endpoint that is the gateway itself, which would forward connections in a loop. Warns if the gateway opens a loopback address.</summary>
    private async Task CheckServersAsync(Invocation invocation, IReadOnlyList<GatewayEndpoint> servers, IPEndPoint listen, ILog log)
    {
        foreach (GatewayEndpoint server in servers)
        {
            IPAddress[] addresses = await AddressesAsync(server.Host, invocation.Cancellation);
            if (addresses.Length == 0)
                throw Refusal(invocation, $"failed to resolve endpoint host: {server.Host}");
            if (server.Port == listen.Port && addresses.Contains(listen.Address))
            {
                throw Refusal(
                    invocation,
                    $"SRV or endpoint ({server.Host}:{server.Port}->{listen.Address}:{server.Port}) should not resolve to the gateway listen addr ({_listenAddr.Value})");
            }

            if (!IPAddress.IsLoopback(listen.Address) && addresses.Any(IPAddress.IsLoopback))
            {
                log.Warn(
                    "this gateway opens a loopback address to the network: the member takes all its callers for local ones",
                    new("endpoint", server.Address),
                    new("advice", "let the member demand client certificates, or enable authentication"));
            }
        }
    }

    private static async Task<IPAddress[]> AddressesAsync(string host, CancellationToken cancellation)
    {
        // The resolver throws for 0.0.0.0 and ::.
        if (IPAddress.TryParse(host, out IPAddress? address))
            return [address];
        try
        {
            return host.Length == 0 ? [] : await Dns.GetHostAddressesAsync(host, cancellation);
        }
        catch (SocketException)
        {
            return [];
        }
    }

    /// <summary>Writes the error to standard output, as etcd's gateway does.</summary>
    private static SilentExitException Refusal(Invocation invocation, string problem, bool newLine = true)
    {
        invocation.Console.Out.Write(newLine ? problem + "\n" : problem);
        return new SilentExitException(ExitCode.Error);
    }
}
