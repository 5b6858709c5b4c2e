using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Runbooks;

/// <summary>The programs and settings with which a runbook is run: one column of the table.</summary>
internal sealed record Lineup(string Name, ServerBinary Server, ServerBinary Ctl, ServerBinary Utl)
{
    /// <summary>The last release whose members give no floor and log no history marker.</summary>
    private const string OlderRelease = "273d2921";

    public static Lineup Etcd { get; } = new("etcd", Binaries.NewEtcd, ServerBinary.Etcd("etcdctl", Binaries.Etcdctl), ServerBinary.Etcd("etcdutl", Binaries.Etcdutl));

    public static Lineup Plain { get; } = new("Tenet", Binaries.Built("tenet"), Binaries.Built("tenetctl"), Binaries.Built("tenetutl"));

    /// <summary>The program of the first member, which leads when a runbook begins.</summary>
    public ServerBinary First { get; init; } = Server;

    public ClusterSettings Settings { get; init; } = new();

    public static Lineup Secured(TestAuthority authority) => Plain with
    {
        Name = "TLS, 256 MiB",
        Settings = new() { PeerTls = (authority.Issue("peer", "peer", "127.0.0.1"), authority.File), TenetFlags = ["--memory-limit=256MiB"] },
    };

    public static async Task<Lineup> MixedAsync() => Plain with { Name = $"with {OlderRelease}", First = await OlderAsync() };

    private static async Task<ServerBinary> OlderAsync() => Environment.GetEnvironmentVariable("TENET_OLDER_PROGRAM") is { Length: > 0 } path
        ? ServerBinary.Native($"Tenet {OlderRelease}", path)
        : await Host.ReleasedMemberAsync(OlderRelease);
}
