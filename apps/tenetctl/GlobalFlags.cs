using System.Collections;
using System.Globalization;
using Tenet.Client.Discovery;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Foundation.Net;

namespace Tenet.Ctl;

/// <summary>The flags of all commands (docs/spec/api.md, 9.1). The help of a command does not list them; <c>options</c> does.</summary>
internal sealed class GlobalFlags
{
    private const string VariablePrefix = "ETCDCTL";

    private readonly HashSet<Flag> _filled = [];
    private readonly HashSet<Flag> _fromVariables = [];

    public GlobalFlags(FlagSet flags, Func<SrvRecords> records, ContextStore? contexts = null)
    {
        All = flags;
        Records = records;
        Contexts = contexts ?? new(null);
        Context = flags.Text("context", "", "name of a context, or path of a connection file, with the endpoints and certificates (default: the current context)");
        Context.MoreWords = () => Completions.Contexts(this);
        Endpoints = flags.List("endpoints", ["127.0.0.1:2379"], "gRPC endpoints");
        Debug = flags.Switch("debug", false, "enable client-side debug logging");
        WriteOut = flags.Text("write-out", 'w', "simple", "set the output format (fields, json, protobuf, simple, table)");
        WriteOut.Words = ["fields", "json", "protobuf", "simple", "table"];
        Hex = flags.Switch("hex", false, "print byte strings as hex encoded strings");
        DialTimeout = flags.Duration("dial-timeout", TimeSpan.FromSeconds(2), "dial timeout for client connections");
        CommandTimeout = flags.Duration("command-timeout", TimeSpan.FromSeconds(5), "timeout for short running command (excluding dial timeout)");
        KeepAliveTime = flags.Duration("keepalive-time", TimeSpan.FromSeconds(2), "keepalive time for client connections");
        KeepAliveTimeout = flags.Duration("keepalive-timeout", TimeSpan.FromSeconds(6), "keepalive timeout for client connections");
        MaxRequestBytes = flags.Integer("max-request-bytes", 0, "client-side request send limit in bytes (if 0, it defaults to 2.0 MiB (2 * 1024 * 1024).)");
        MaxReceiveBytes = flags.Integer("max-recv-bytes", 0, "client-side response receive limit in bytes (if 0, it defaults to \"math.MaxInt32\")");
        InsecureTransport = flags.Switch("insecure-transport", true, "disable transport security for client connections");
        InsecureDiscovery = flags.Switch("insecure-discovery", true, "accept insecure SRV records describing cluster endpoints");
        InsecureSkipTlsVerify = flags.Switch(
            "insecure-skip-tls-verify", false, "skip server certificate verification (CAUTION: this option should be enabled only for testing purposes)");
        Cert = flags.Text("cert", "", "identify secure client using this TLS certificate file");
        Key = flags.Text("key", "", "identify secure client using this TLS key file");
        CaCert = flags.Text("cacert", "", "verify certificates of TLS-enabled secure servers using this CA bundle");
        AuthJwtToken = flags.Text("auth-jwt-token", "", "JWT token used for authentication (if this option is used, --user and --password should not be set)");
        User = flags.Text("user", "", "username[:password] for authentication (prompt if password is not supplied)");
        Password = flags.Text("password", "", "password for authentication (if this option is used, --user option shouldn't include password)");
        DiscoverySrv = flags.Text("discovery-srv", 'd', "", "domain name to query for SRV records describing cluster endpoints");
        DiscoverySrvName = flags.Text("discovery-srv-name", "", "service name to query when using DNS discovery");
        foreach (Flag flag in flags.All)
            flag.IsHidden = true;
    }

    public FlagSet All { get; }

    /// <summary>Creates the DNS client for <see cref="DiscoverySrv"/>.</summary>
    public Func<SrvRecords> Records { get; }

    public ContextStore Contexts { get; }

    /// <summary>The environment; empty unless it is set.</summary>
    public IDictionary Variables { get; init; } = new Hashtable();

    /// <summary>The flags for which a context stands. Beside <c>--context</c>, their variables do not count.</summary>
    public IReadOnlyList<Flag> OfContext => [Endpoints, DiscoverySrv, DiscoverySrvName, CaCert, Cert, Key];

    /// <summary>The name of the context that the command uses, or the full path of its file; null for none.</summary>
    public string? UsedContext { get; set; }

    /// <summary>Says which context the flags have set aside, and why; null if none.</summary>
    public string? UnusedContext { get; set; }

    /// <summary>True once the command has chosen its context, or none.</summary>
    public bool HasChosenContext { get; set; }

    /// <summary>The value of <see cref="Endpoints"/> without white space, and without the empty endpoint after a trailing comma.</summary>
    public IReadOnlyList<string> NamedEndpoints => [.. Endpoints.Value.Select(static endpoint => endpoint.Trim()).Where(static endpoint => endpoint.Length > 0)];

    /// <summary>
    /// How much of standard input a request may take: four times what can be sent, because an escaped byte has four characters. The input may be read before
    /// the variables are.
    /// </summary>
    public int InputBytesMax => 4 * (int)Math.Clamp(
        long.TryParse(VariableOf(MaxRequestBytes), CultureInfo.InvariantCulture, out long bytes) ? bytes : MaxRequestBytes.Value, InputReader.StandardBytesMax / 4, 250 << 20);

    /// <summary>Says whether the endpoints are reached through a web proxy.</summary>
    public Outgoing Outgoing { get; set; } = Outgoing.OfProcess;

    /// <summary>The voters that calls go on to after this machine's member, if the user has named no endpoint.</summary>
    public IReadOnlyList<string> OtherEndpoints { get; set; } = [];

    /// <summary>All other members that this machine knows, if the user has named no endpoint.</summary>
    public IReadOnlyList<string> KnownEndpoints { get; set; } = [];

    public Flag<string> Context { get; }

    public Flag<IReadOnlyList<string>> Endpoints { get; }

    public Flag<bool> Debug { get; }

    public Flag<string> WriteOut { get; }

    public Flag<bool> Hex { get; }

    public Flag<TimeSpan> DialTimeout { get; }

    public Flag<TimeSpan> CommandTimeout { get; }

    public Flag<TimeSpan> KeepAliveTime { get; }

    public Flag<TimeSpan> KeepAliveTimeout { get; }

    public Flag<long> MaxRequestBytes { get; }

    public Flag<long> MaxReceiveBytes { get; }

    public Flag<bool> InsecureTransport { get; }

    public Flag<bool> InsecureDiscovery { get; }

    public Flag<bool> InsecureSkipTlsVerify { get; }

    public Flag<string> Cert { get; }

    public Flag<string> Key { get; }

    public Flag<string> CaCert { get; }

    public Flag<string> AuthJwtToken { get; }

    public Flag<string> User { get; }

    public Flag<string> Password { get; }

    public Flag<string> DiscoverySrv { get; }

    public Flag<string> DiscoverySrvName { get; }

    /// <summary>The refusal of an input beyond <see cref="InputBytesMax"/>.</summary>
    public static CommandException InputTooLong() =>
        new(ExitCode.InvalidInput, "standard input is too long for one request, and nothing was sent. If the members take more, raise --max-request-bytes");

    public static string VariableName(Flag flag) => EnvironmentFlags.Variable(VariablePrefix, flag.Name);

    /// <returns>Null if the variable is not set, or empty.</returns>
    public string? VariableOf(Flag flag) => Variables[VariableName(flag)] is string { Length: > 0 } value ? value : null;

    /// <summary>Sets the flags that are not typed from their variables.</summary>
    /// <param name="warnings">Gets unknown variables.</param>
    /// <param name="known">Variables that the command reads itself.</param>
    /// <exception cref="SilentExitException">A flag is set both ways.</exception>
    public void ReadVariables(WarningLog warnings, IEnumerable<string> known)
    {
        Flag[] ignored = [Context, .. Context.IsGiven ? OfContext : []];
        Flag[] untyped = [.. All.All.Where(static flag => !flag.IsGiven)];
        EnvironmentFlags.Apply(VariablePrefix, All.All.Except(ignored), Variables, warnings, [.. known, .. ignored.Select(VariableName)]);
        _fromVariables.UnionWith(untyped.Where(static flag => flag.IsGiven));
    }

    public bool IsFromVariable(Flag flag) => _fromVariables.Contains(flag);

    /// <summary>Sets a flag that the user has left out, unless the value is empty.</summary>
    public void Fill(Flag flag, string value)
    {
        if (flag.IsGiven || value.Length == 0)
            return;
        flag.Set(value);
        _filled.Add(flag);
    }

    /// <summary>True if the value is from a context or from this machine's files.</summary>
    public bool IsFilled(Flag flag) => _filled.Contains(flag);
}
