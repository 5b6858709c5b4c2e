using System.Net;
using Tenet.App.Machines;
using Tenet.CommandLine;
using FlagValues = Tenet.Hosting.Settings.FlagValues;
using MemberFlag = Tenet.Hosting.Settings.Flag;

namespace Tenet.App.Setup;

/// <summary>The flags of both <c>init</c> and <c>join</c>, and the settings that they give.</summary>
internal sealed class SetupFlags
{
    public const string MoreFlags = "Other flags of a member, such as --memory-limit, are written into the configuration file.";

    private const int PortMax = ushort.MaxValue + 1 - MachineUrls.PortsUsed;

    private static readonly Dictionary<string, string> Listed = new()
    {
        ["name"] = "name of the member (default: the host name, with a suffix if another machine has it)",
        ["data-dir"] = "data directory (default: /var/lib/tenet, or data in another --dir)",
        ["backup-url"] = $"address of the continuous backup: {Archive.ArchiveAddress.Forms}",
        ["pki-extra-names"] = "more DNS names and IP addresses at which clients reach the members, comma-separated",
    };

    private readonly Flag<string> _directory;
    private readonly Flag<string> _host;
    private readonly Flag<uint> _port;
    private readonly Flag<string> _peers;
    private readonly Flag<bool>? _noStart;
    private readonly Flag<bool>? _takeArchive;
    private readonly List<Flag> _ofMember = [];

    /// <param name="flags">The command's flags.</param>
    /// <param name="isSetUp">True for a command that needs no settings, because the machine has them.</param>
    /// <param name="canStart">False for a command that starts no member.</param>
    public SetupFlags(FlagSet flags, bool isSetUp = false, bool canStart = true)
    {
        _directory = flags.Text("dir", "", $"directory of the configuration and the certificates (default: ${MachineLayout.Variable}, or {MachineLayout.SystemDirectory})");
        _host = flags.Text("host", "", "DNS name or IP address at which members and clients reach this machine (default: its IP address)");
        _port = flags.Unsigned32("port", 2379, "port for clients. The next is for members, and the one after that for metrics");
        _peers = flags.Text("peer", "", "new address of another machine, if all have moved: HOST or HOST:PEER_PORT, comma-separated");
        _noStart = canStart ? flags.Switch("no-start", false, "only write the files") : null;
        _takeArchive = isSetUp ? null : flags.Switch("take-archive", false, "use the archive although a command has reserved it whose member will never start");
        _host.IsHidden = _port.IsHidden = _peers.IsHidden = isSetUp;
        foreach (MemberFlag flag in isSetUp ? [] : SharedSettings.Writable)
        {
            string help = Listed.GetValueOrDefault(flag.Name, "");
            _ofMember.Add(flag.Kind == Hosting.Settings.FlagKind.Switch ? flags.Switch(flag.Name, false, help) : flags.Text(flag.Name, "", help));
            _ofMember[^1].IsHidden = help.Length == 0;
        }
    }

    public string Directory => Path.TrimEndingDirectorySeparator(Path.GetFullPath(_directory.Value.Length > 0 ? _directory.Value : MachineLayout.Directory));

    /// <summary>The default of <c>--data-dir</c>.</summary>
    public string DataDirectory => Directory == MachineLayout.SystemDirectory ? "/var/lib/tenet" : Path.Combine(Directory, "data");

    public bool Starts => _noStart is { Value: false };

    public bool TakesArchive => _takeArchive is { Value: true };

    public bool NamesPeers => _peers.Value.Length > 0;

    private bool NamesHost => _host.Value.Length > 0;

    /// <param name="port">The port of those that name none.</param>
    public string[] PeerUrls(string port) => [.. _peers.Value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(peer => PeerUrl(peer, port))];

    /// <summary>Gets the value of a flag, which then is no setting of the member.</summary>
    public string Take(string name)
    {
        Flag taken = _ofMember.Single(flag => flag.Name == name);
        _ofMember.Remove(taken);
        return taken.ValueText;
    }

    /// <summary>The settings that the command line has.</summary>
    public Dictionary<string, string> Given() => _ofMember.Where(static flag => flag.IsGiven).ToDictionary(
        static flag => flag.Name, static flag => flag is { Name: "data-dir" or "wal-dir", ValueText.Length: > 0 } ? Path.GetFullPath(flag.ValueText) : flag.ValueText);

    /// <summary>The settings in which the command line differs from a configuration.</summary>
    public Dictionary<string, string> Changes(FlagValues stored)
    {
        MachineUrls urls = new(stored, NamesHost ? Host(static () => null) : null, _port.IsGiven ? Port() : null);
        Dictionary<string, string> given = Given();
        return given.Concat(urls.Changed(given.Keys)).Where(setting => ConfigurationEdit.Effective(setting.Key, setting.Value) != stored.Text(setting.Key)).ToDictionary();
    }

    /// <summary>The settings that a machine gets unless something says otherwise.</summary>
    /// <param name="findHost">Finds this machine's address; null if it cannot.</param>
    public Dictionary<string, string> Defaults(Func<string?> findHost)
    {
        int port = Port();
        string host = Host(findHost);
        bool isLoopback = MachineUrls.IsLoopback(host);
        string named = host.Contains(':') ? $"[{host}]" : host;
        string listened = isLoopback ? named : "0.0.0.0";
        return new()
        {
            ["name"] = Dns.GetHostName(),
            ["data-dir"] = DataDirectory,
            ["listen-client-urls"] = $"https://{listened}:{port}",
            ["advertise-client-urls"] = $"https://{named}:{port}",
            ["listen-peer-urls"] = $"https://{listened}:{port + 1}",
            ["initial-advertise-peer-urls"] = $"https://{named}:{port + 1}",
            ["listen-metrics-urls"] = $"http://{(isLoopback ? named : "127.0.0.1")}:{port + 2}",
        };
    }

    private static string PeerUrl(string peer, string port)
    {
        string text = Uri.CheckHostName(peer.Trim('[', ']')) switch
        {
            UriHostNameType.Unknown => peer,
            UriHostNameType.IPv6 => $"[{peer.Trim('[', ']')}]:{port}",
            _ => $"{peer}:{port}",
        };
        return Uri.TryCreate($"https://{text}", UriKind.Absolute, out Uri? url) && url is { PathAndQuery: "/", UserInfo: "" }
            ? $"https://{url.Host}:{url.Port}"
            : throw new CommandException(ExitCode.BadArguments, "--peer must be HOST or HOST:PORT, with the port for members");
    }

    private int Port() => _port.Value is 0 or > PortMax ? throw new CommandException(ExitCode.BadArguments, $"--port must be between 1 and {PortMax}") : (int)_port.Value;

    private string Host(Func<string?> findHost)
    {
        string host = NamesHost ? _host.Value.Trim('[', ']') : findHost() ?? throw new IOException("cannot tell at which address this machine is reached: give --host");
        if (Uri.CheckHostName(host) == UriHostNameType.Unknown || host is "0.0.0.0" or "::")
            throw new CommandException(ExitCode.BadArguments, "--host must be a DNS name or an IP address of this machine, without a port");
        return host;
    }
}
