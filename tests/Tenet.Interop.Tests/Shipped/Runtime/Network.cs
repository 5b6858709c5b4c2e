using System.Text;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Shipped.Runtime;

/// <summary>Network namespaces on a bridge of their own, without a route to anywhere else. So the shipped ports and names can be used as they are.</summary>
internal sealed class Network : IAsyncDisposable
{
    private readonly string _bridge = $"tenet-{Guid.NewGuid():n}";
    private readonly Scratch _scratch = new();
    private readonly List<string> _namespaces = [];
    private long? _aliasesAt;

    /// <summary>What containers get as /etc/hosts, in the place of a name server.</summary>
    public string HostsFile => _scratch["hosts"];

    public static async Task<Network> CreateAsync()
    {
        Network network = new();
        await File.WriteAllTextAsync(network.HostsFile, "127.0.0.1 localhost\n");
        await network.AddNamespaceAsync(network._bridge, "link add name hub up type bridge", "address add 192.0.2.1/24 dev hub");
        return network;
    }

    /// <summary>Adds a machine, or a pod, that the others can reach by these names.</summary>
    public async Task<Node> AddAsync(params string[] names)
    {
        int number = _namespaces.Count + 1;
        Node node = new(this, $"{_bridge}-{number}", names[0], $"192.0.2.{number}");
        await AddNamespaceAsync(
            node.Namespace, $"link add eth0 type veth peer name port{number} netns {_bridge}", $"address add {node.Address}/24 dev eth0", "link set eth0 up");
        await Host.RunAsync("ip", "-n", _bridge, "link", "set", $"port{number}", "master", "hub", "up");
        await File.AppendAllTextAsync(HostsFile, $"{node.Address} {string.Join(' ', names)}\n");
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

    /// <summary>Waits until a page answers with success.</summary>
    /// <param name="url">The page.</param>
    /// <param name="server">The container that serves it. The wait fails as soon as it has ended.</param>
    /// <param name="from">The node that asks; null for one outside the containers.</param>
    public Task AnswersAsync(string url, Container server, Node? from = null) => Eventually.TrueAsync($"{url} answers", async complaint =>
    {
        server.AssertRuns();
        ToolResult asked = await AskAsync(from, url);
        return asked.ExitCode == 0 || complaint.Note(asked.Errors + server.Log);
    });

    /// <summary>Asks for pages once. It fails unless all answer with success.</summary>
    public Task<ToolResult> AskAsync(Node? from, params string[] urls) =>
        Tool.RunAsync("ip", ["netns", "exec", from?.Namespace ?? _bridge, "curl", "-fsS", "--fail-early", "--noproxy", "*", "--max-time", "10", .. urls]);

    public async ValueTask DisposeAsync()
    {
        foreach (string name in _namespaces)
            await Host.RunAsync("ip", "netns", "delete", name);
        _scratch.Dispose();
    }

    private async Task AddNamespaceAsync(string name, params string[] commands)
    {
        await Host.RunAsync("ip", "netns", "add", name);
        _namespaces.Add(name);
        Host.Succeeded(await Tool.RunAsync("ip", ["-n", name, "-batch", "-"], string.Join('\n', ["link set lo up", .. commands, ""])), commands);
    }
}

internal sealed record Node(Network Network, string Namespace, string Name, string Address);
