using Tenet.Hosting.Settings;
using Tenet.Transport.Tls;

namespace Tenet.Hosting;

/// <summary>Options of a member in a .NET host, which can be bound to configuration. Defaults are etcd's.</summary>
public sealed class TenetServerOptions
{
    /// <summary>The member's name.</summary>
    public string Name { get; set; } = "default";

    /// <summary>The data directory; null for <c>NAME.etcd</c> in the current directory.</summary>
    public string? DataDirectory { get; set; }

    /// <summary>True to keep all data in memory and to listen only on URLs that are set explicitly. For tests and development.</summary>
    public bool InMemory { get; set; }

    /// <summary>The URLs to listen on for clients; null for <c>http://localhost:2379</c>, empty for in-process clients only.</summary>
    public string[]? ListenClientUrls { get; set; }

    /// <summary>Further URLs to listen on for <c>/metrics</c> and the health checks.</summary>
    public string[]? ListenMetricsUrls { get; set; }

    /// <summary>
    /// The URLs to listen on for other members; null for <c>http://localhost:2380</c>, or for none if this is the only member.
    /// </summary>
    public string[]? ListenPeerUrls { get; set; }

    /// <summary>The client URLs that are announced to clients; null for those that it listens on.</summary>
    public string[]? AdvertiseClientUrls { get; set; }

    /// <summary>The peer URLs that are announced to other members; null for those that it listens on.</summary>
    public string[]? AdvertisePeerUrls { get; set; }

    /// <summary>The members of a new cluster: their names and comma-separated peer URLs. Null for this member alone.</summary>
    public Dictionary<string, string>? InitialCluster { get; set; }

    /// <summary>True to join an existing cluster.</summary>
    public bool JoinExisting { get; set; }

    /// <summary>A text that distinguishes clusters that were created with the same names and URLs.</summary>
    public string InitialClusterToken { get; set; } = "etcd-cluster";

    /// <summary>The time between heartbeats, which is one Raft tick: from 1 ms to 10 s.</summary>
    public TimeSpan HeartbeatInterval { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The time that a follower waits for its leader before it starts an election: at least five times <see cref="HeartbeatInterval"/>, at
    /// most 50 s.
    /// </summary>
    public TimeSpan ElectionTimeout { get; set; } = TimeSpan.FromMilliseconds(1000);

    /// <summary>The maximum size of the database in bytes, beyond which writes are refused; 0 means 2 GiB.</summary>
    public long QuotaBackendBytes { get; set; }

    /// <summary>TLS settings for client URLs with https.</summary>
    public TlsSettings? ClientTls { get; set; }

    /// <summary>TLS settings for peer URLs with https.</summary>
    public TlsSettings? PeerTls { get; set; }

    /// <summary>Changes the resulting options, for settings that are not listed here.</summary>
    public Func<TenetOptions, TenetOptions>? Configure { get; set; }

    /// <summary>The settings of the section that have no property here, and its problems.</summary>
    internal SectionSettings Settings { get; set; } = new();
}
