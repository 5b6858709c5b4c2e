using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server;
using Tenet.Server.Features.Audit;
using Tenet.Transport.Tls;

namespace Tenet.Hosting;

/// <summary>Converts the TLS options of a member into the settings of its listeners.</summary>
internal static class ListenerTls
{
    /// <summary>Gets the settings for peers, with a generated certificate if that is configured.</summary>
    public static TlsSettings OfPeers(TenetOptions options, ILog log)
    {
        TlsSettings given = options.PeerTls;
        if (options.PeerAutoTls && !given.IsEmpty)
            log.Warn("ignoring peer auto TLS since certs given");
        else if (options.PeerAutoTls)
            given = SelfSigned(options, given, "peer", options.ListenPeerUrls, log);
        // Members found by SRV records have certificates for the domain, unless a file lists the trusted CAs (as in etcd).
        MemberOptions member = options.Member;
        if (member.DiscoverySrv.Length > 0 && given.TrustedCaFile.Length == 0 && !MemberFiles.HasLog(OsFileSystem.Instance, member))
            given = given with { ServerName = member.DiscoverySrv };
        Announce("starting with peer TLS", given, log);
        return given;
    }

    /// <summary>Gets the settings for clients, with a generated certificate if that is configured.</summary>
    public static TlsSettings OfClients(TenetOptions options, ILog log)
    {
        TlsSettings given = options.ClientTls;
        if (!options.ClientAutoTls)
            return given;
        if (given.IsEmpty)
            return SelfSigned(options, given, "client", options.ListenClientUrls.Concat(options.ListenClientHttpUrls), log);
        log.Warn("ignoring client auto TLS since certs given");
        return given;
    }

    /// <summary>Creates the TLS side of a listener. The audit log gets each certificate that it refuses.</summary>
    public static TlsServer Server(TrustWatch files, ListenerKind kind, AuditLog? audit)
    {
        string method = "tls/" + kind.ToString().ToLowerInvariant();
        return new TlsServer(files, kind) { Refused = audit is null ? null : (address, name, reason) => audit.Deny(method, address, name, reason) };
    }

    /// <summary>Logs the TLS settings if TLS is used.</summary>
    public static void Announce(string text, TlsSettings settings, ILog log)
    {
        if (!settings.IsEmpty)
            log.Info(text, new("tls-info", settings.ToString()), new("cipher-suites", settings.CipherSuites));
    }

    /// <summary>Runs an action that needs TLS settings. Invalid settings become a <see cref="MemberStartException"/>.</summary>
    public static T Start<T>(Func<T> with)
    {
        try
        {
            return with();
        }
        catch (TlsSettingsException problem)
        {
            throw new MemberStartException(problem.Message, problem);
        }
    }

    private static TlsSettings SelfSigned(TenetOptions options, TlsSettings given, string which, IEnumerable<EtcdUrl> urls, ILog log) => Start(() =>
    {
        string directory = Path.Combine(options.Member.DataDirectory, "fixtures", which);
        DurableDirectory.Create(OsFileSystem.Instance, options.Member.DataDirectory);
        return SelfSignedPair.Ensure(directory, urls.Where(static url => !url.IsSocketFile).Select(static url => url.Host), options.SelfSignedCertValidity, log) with
        {
            CipherSuites = given.CipherSuites,
            MinVersion = given.MinVersion,
            MaxVersion = given.MaxVersion,
        };
    });
}
