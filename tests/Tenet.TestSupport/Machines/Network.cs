using System.Net.Sockets;
using System.Text;
using Tenet.TestSupport.Processes;

namespace Tenet.TestSupport.Machines;

/// <summary>Network namespaces on a bridge of their own, without a route to anywhere else. So the shipped ports and names can be used as they are.</summary>
internal sealed class Network : IAsyncDisposable
{
    /// <summary>Where a name server has the nodes' names.</summary>
    public const string Domain = "corp.test";

    private readonly string _bridge = $"tenet-{Guid.NewGuid():n}";
    private readonly TemporaryDirectory _scratch = new();
    private readonly List<string> _namespaces = [];
    private readonly bool _isIpv6;
    private NameServer? _nameServer;
    private long? _aliasesAt;

    private Network(AddressFamily family) => _isIpv6 = family == AddressFamily.InterNetworkV6;

    /// <summary>The address of the bridge itself.</summary>
    public string OwnAddress => AddressOf(1);

    /// <summary>Makes the nodes send each packet by itself, so that a firewall which drops a share of them sees each one.</summary>
    public bool SendsSinglePackets { get; set; }

    /// <summary>What containers get as /etc/hosts. It has the nodes, unless there is a name server.</summary>
    public string HostsFile => _scratch["hosts"];

    /// <summary>What they get as /etc/resolv.conf.</summary>
    public string ResolverFile => _nameServer?.ResolverFile ?? "/dev/null";

    /// <summary>The nodes have addresses of one family. Their loopback has both, as on any Linux.</summary>
    public static async Task<Network> CreateAsync(AddressFamily family = AddressFamily.InterNetwork)
    {
        Network network = new(family);
        await network.AddNamespaceAsync(network._bridge);
        await network.AddBridgeAsync();
        return network;
    }

    /// <summary>Puts the bridge into the namespace of this process, which then reaches the nodes directly. Only for a process that has a namespace of its own.</summary>
    public static async Task<Network> CreateAroundThisProcessAsync()
    {
        Network network = new(AddressFamily.InterNetwork);
        await Tool.OutputAsync("ip", "netns", "attach", network._bridge, $"{Environment.ProcessId}");
        network._namespaces.Add(network._bridge);
        await network.AddBridgeAsync();
        return network;
    }

    public static async Task<Network> CreateWithDnsAsync(AddressFamily family)
    {
        Network network = await CreateAsync(family);
        network._nameServer = new NameServer(network._bridge, network.OwnAddress);
        return network;
    }

    /// <summary>Adds a machine, or a pod, that the others can reach by these names.</summary>
    public async Task<Node> AddAsync(params string[] names)
    {
        int number = _namespaces.Count + 1;
        Node node = new(this, $"{_bridge}-{number}", names[0], AddressOf(number));
        string options = SendsSinglePackets ? "gso_max_segs 1" : "";
        await AddNamespaceAsync(node.Namespace);
        await ConfigureAsync(node.Namespace, $"link add eth0 {options} type veth peer name port{number} netns {_bridge}", AddAddress(number, "eth0"), "link set eth0 up");
        await Tool.OutputAsync("ip", "-n", _bridge, "link", "set", $"port{number}", "master", "hub", "up");
        await (_nameServer?.AddAsync(node.Address, names) ?? File.AppendAllTextAsync(HostsFile, $"{node.Address} {string.Join(' ', names)}\n"));
        return node;
    }

    /// <summary>Replaces the names that come and go. Containers read the file meanwhile, so the lines before them are not written again.</summary>
    public async Task SetAliasesAsync(Node node, IEnumerable<string> names)
    {
        await using FileStream hosts = new(HostsFile, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        hosts.Position = _aliasesAt ??= hosts.Length;
        await hosts.WriteAsync(Encoding.ASCII.GetBytes(string.Concat(names.Select(name => $"{node.Address} {name}\n"))));
        hosts.SetLength(hosts.Position);
    }

    /// <summary>Asks for pages once. It fails unless all answer with success.</summary>
    public Task<ToolResult> AskAsync(Node? from, params string[] urls) =>
        Tool.RunAsync("ip", ["netns", "exec", from?.Namespace ?? _bridge, "curl", "-fsS", "--fail-early", "--noproxy", "*", "--max-time", "10", .. urls]);

    public async ValueTask DisposeAsync()
    {
        if (_nameServer is not null)
            await _nameServer.DisposeAsync();
        foreach (string name in _namespaces)
            await Tool.OutputAsync("ip", "netns", "delete", name);
        _scratch.Dispose();
    }

    private static async Task ConfigureAsync(string space, params string[] commands)
    {
        ToolResult result = await Tool.RunAsync("ip", ["-n", space, "-batch", "-"], string.Join('\n', ["link set lo up", .. commands, ""]));
        Assert.True(result.ExitCode == 0, $"{string.Join("; ", commands)}: {result.Errors}");
    }

    private string AddressOf(int number) => _isIpv6 ? $"2001:db8::{number}" : $"192.0.2.{number}";

    /// <summary>Without the search for duplicates, an IPv6 address can be used at once.</summary>
    private string AddAddress(int number, string link) => $"address add dev {link} {AddressOf(number)}{(_isIpv6 ? "/64 nodad" : "/24")}";

    private async Task AddNamespaceAsync(string name)
    {
        await Tool.OutputAsync("ip", "netns", "add", name);
        _namespaces.Add(name);
    }

    private async Task AddBridgeAsync()
    {
        await File.WriteAllTextAsync(HostsFile, "127.0.0.1 localhost\n");

        // A bridge without a hardware address takes that of a port, and changes it when a node is added.
        await ConfigureAsync(_bridge, "link add name hub address 02:00:00:00:00:01 up type bridge", AddAddress(1, "hub"));
    }
}
