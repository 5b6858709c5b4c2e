using System.Net;

namespace Tenet.Interop.Tests.Field;

/// <summary>Where programs of a field test run.</summary>
/// <param name="node">Null for the loopback of the tests.</param>
internal sealed class SiteHost(Node? node)
{
    public Node Node => node ?? throw new InvalidOperationException("the site has no network");

    /// <summary>What others call it, and what its certificates name.</summary>
    public string Name => node is null ? "127.0.0.1" : $"{node.Name}.{Network.Domain}";

    public string Address => node?.Address ?? "127.0.0.1";

    public string ListenAddress => node is null ? "127.0.0.1" : "0.0.0.0";

    /// <summary>Variables of all its programs.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    /// <summary>The same program on this host. Each command replaces the one before it, so signals reach the program.</summary>
    public ServerBinary Place(ServerBinary binary) => node is null ? binary : binary with
    {
        FileName = "nsenter",
        Prefix =
        [
            node.Enter, "unshare", "--mount", "sh", "-ec", "mount --bind \"$0\" /etc/resolv.conf; exec env \"$@\"", node.Network.ResolverFile,
            .. Variables.Select(static variable => $"{variable.Key}={variable.Value}"), binary.FileName, .. binary.Prefix,
        ],
    };

    public Task<ToolResult> RunAsync(string path, IEnumerable<string> arguments) => RunAsync(ServerBinary.Native(path, path), arguments);

    public Task<ToolResult> RunAsync(ServerBinary tool, IEnumerable<string> arguments)
    {
        ServerBinary placed = Place(tool);
        return Tool.RunAsync(placed.FileName, [.. placed.Prefix, .. arguments], environment: placed.Variables);
    }

    /// <summary>Replaces the proxy variables of the machine that runs the tests.</summary>
    public void SetProxy(string url, string except = "")
    {
        Variables["HTTP_PROXY"] = Variables["http_proxy"] = Variables["HTTPS_PROXY"] = Variables["https_proxy"] = url;
        Variables["NO_PROXY"] = Variables["no_proxy"] = except;
    }

    /// <summary>Asks for a page from this host.</summary>
    public async Task<string> GetAsync(IPEndPoint server, string path)
    {
        using SocketsHttpHandler handler = new() { UseProxy = false };
        if (node is not null)
            handler.ConnectCallback = async (_, cancellation) => await node.ConnectAsync(server, cancellation);
        using HttpClient http = new(handler) { Timeout = TimeSpan.FromSeconds(10) };
        return await http.GetStringAsync(new Uri($"http://{server}{path}"));
    }
}
