using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Aspire.Hosting.ApplicationModel;

namespace Tenet.Aspire.Hosting;

/// <summary>The members of a cluster, with their common directory and their peer ports.</summary>
internal sealed class Cluster
{
    public const string Command = "dotnet";

    private const string ClientEndpointName = "client";

    // Operating systems use higher ports for outgoing connections.
    private const int FirstPort = 20_000;
    private const int LastPort = 30_000;

    private string _directory = "";
    private int[] _peerPorts = [];

    public List<ExecutableResource> Members { get; } = [];

    /// <summary>Where the data is kept; null if it is removed at the end.</summary>
    public string? DataDirectory { get; set; }

    public static EndpointReference ClientEndpoint(ExecutableResource member) => new(member, ClientEndpointName);

    /// <summary>Chooses directory and ports. Members know each other by their ports, so the ports stay as long as the data.</summary>
    /// <returns>The directory to remove at the end; null if the data is kept.</returns>
    public string? Prepare()
    {
        _directory = DataDirectory ?? Directory.CreateTempSubdirectory("tenet-").FullName;
#pragma warning disable RS0030 // This package has no reference to the file layer.
        Directory.CreateDirectory(_directory);
#pragma warning restore RS0030
        string file = Path.Combine(_directory, "peer-ports");
        _peerPorts = File.Exists(file) ? [.. File.ReadAllLines(file).Select(static port => int.Parse(port, CultureInfo.InvariantCulture))] : [];
        if (_peerPorts.Length == 0)
        {
            _peerPorts = FreePorts(Members.Count);
#pragma warning disable RS0030 // This package has no reference to the file layer. An empty file counts as none.
            File.WriteAllLines(file, _peerPorts.Select(static port => port.ToString(CultureInfo.InvariantCulture)));
#pragma warning restore RS0030
        }
        else if (_peerPorts.Length != Members.Count)
        {
            throw new InvalidOperationException($"{_directory} has the data of {_peerPorts.Length} members, but AddTenet names {Members.Count}. Remove the directory, or name as many.");
        }

        return DataDirectory is null ? _directory : null;
    }

    public void AddArguments(ExecutableResource member, IList<object> arguments)
    {
        int number = Members.IndexOf(member);
        EndpointReference client = ClientEndpoint(member);
        arguments.Add(Path.Combine(AppContext.BaseDirectory, "tools", "tenet", "tenet.dll"));
        Add("--name", member.Name);
        Add("--data-dir", Path.Combine(_directory, member.Name));
        Add("--listen-client-urls", ReferenceExpression.Create($"http://127.0.0.1:{client.Property(EndpointProperty.TargetPort)}"));
        Add("--advertise-client-urls", client);
        Add("--listen-peer-urls", PeerUrl(number));
        Add("--initial-advertise-peer-urls", PeerUrl(number));
        Add("--initial-cluster", string.Join(',', Members.Select((each, i) => $"{each.Name}={PeerUrl(i)}")));
        // The endpoint's link in the dashboard opens this console.
        Add("--console", "write");
        // The dashboard shows everything on standard error as an error.
        Add("--log-outputs", "stdout");
        Add("--log-format", "console");

        void Add(string flag, object value)
        {
            arguments.Add(flag);
            arguments.Add(value);
        }
    }

    private string PeerUrl(int number) => $"http://127.0.0.1:{_peerPorts[number]}";

    private static int[] FreePorts(int count)
    {
        HashSet<int> ports = [];
        while (ports.Count < count)
        {
            int port = Random.Shared.Next(FirstPort, LastPort);
#pragma warning disable RS0030 // It serves nobody.
            using TcpListener probe = new(IPAddress.Loopback, port);
#pragma warning restore RS0030
            try
            {
                probe.Start();
                ports.Add(port);
            }
            catch (SocketException)
            {
                // The port is in use: try another one.
            }
        }

        return [.. ports];
    }
}
