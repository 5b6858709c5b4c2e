namespace Tenet.CommandLine;

/// <summary>Where <c>tenet init</c> and <c>tenet join</c> put their files, and where <c>tenetctl</c> finds them.</summary>
internal static class MachineLayout
{
    public const string Variable = "TENET_DIR";
    public const string SystemDirectory = "/etc/tenet";
    public const string Configuration = "tenet.yaml";

    /// <summary>The folder of all files below.</summary>
    public const string Pki = "pki";

    /// <summary>The folder in which a command builds the next files.</summary>
    public const string Staged = "staged";

    /// <summary>The same once the command has decided. No member starts while it exists.</summary>
    public const string Switch = "switch";

    public const string ArchiveKeys = "backup.keys";
    public const string Record = "record";
    public const string Mark = "mark";
    public const string TokenId = "token-id";
    public const string Lock = "lock";
    public const string Superseded = "superseded";
    public const string Removed = "removed";
    public const string Beside = "beside";
    public const string Peers = "peers";
    public const string Ca = "ca.crt";
    public const string MemberKey = "member.key";
    public const string PeerCertificate = "peer.crt";
    public const string ServerCertificate = "server.crt";
    public const string RootKey = "root.key";
    public const string RootCertificate = "root.crt";

    /// <summary>Only an older version writes and obeys it.</summary>
    public const string Clone = "clone";

    /// <summary>The client URLs of this machine, and then those of the voters, one on each line.</summary>
    public const string Endpoints = "endpoints";

    /// <summary>The client URLs of the standbys, one on each line.</summary>
    public const string Standbys = "standbys";

    /// <summary>The files above that lie in <see cref="Pki"/>. A reset and a setup delete no others.</summary>
    public static IReadOnlyList<string> PkiFiles { get; } =
        [ArchiveKeys, Record, Mark, TokenId, Lock, Superseded, Removed, Beside, Peers, Ca, MemberKey, PeerCertificate, ServerCertificate, RootKey, RootCertificate, Clone, Endpoints, Standbys];

    public static string Directory => Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } given ? given : SystemDirectory;
}
