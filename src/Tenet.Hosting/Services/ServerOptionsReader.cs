using Microsoft.Extensions.Options;
using Tenet.Foundation.Logging;
using Tenet.Hosting.Settings;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.Hosting.Services;

/// <summary>Converts bound options into those of a member, and validates them before the host starts. Neither leaves anything open.</summary>
internal sealed class ServerOptionsReader : IValidateOptions<TenetServerOptions>
{
    public ValidateOptionsResult Validate(string? name, TenetServerOptions options)
    {
        string[] problems = ServerChecks.Problems(options, ServerFlags.Of(options));
        return problems.Length == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(problems);
    }

    /// <summary>Converts valid options, and logs the warnings about them.</summary>
    public static TenetOptions Read(TenetServerOptions options, ILog log)
    {
        FlagValues flags = ServerFlags.Of(options);
        Warn(options, log);
        TenetOptions ofFlags = FlagOptions.Read(flags) with
        {
            Archive = ServerArchive.Store(flags),
            Audit = AuditFlags.Read(flags, SectionKeys.Reword("--audit-log", options.Settings.Written)),
        };
        TenetOptions told = AsGuest(ofFlags, options, flags);
        return options.Configure?.Invoke(told) ?? told;
    }

    public static void Warn(TenetServerOptions options, ILog log)
    {
        foreach (string warning in options.Settings.Warnings)
            log.Warn(warning);
        foreach (string warning in StartWarnings.OfOldFlags(ServerFlags.Of(options)))
            log.Warn(SectionKeys.Reword(warning));
    }

    /// <summary>
    /// Applies the defaults of a host, and what the properties can say and flags cannot: no URLs, their order, port 0 twice, fractions of a
    /// millisecond, and TLS for each side.
    /// </summary>
    private static TenetOptions AsGuest(TenetOptions ofFlags, TenetServerOptions options, FlagValues flags)
    {
        bool alone = options.InitialCluster is not { Count: > 1 } && !options.JoinExisting && !FlagOptions.IsDiscovered(flags);
        string directory = options.DataDirectory is { Length: > 0 } given ? given : $"{options.Name}.etcd";
        TenetOptions standard = options.InMemory ? TenetOptions.InMemory(options.Name) : new TenetOptions { DataDirectory = directory };
        IReadOnlyList<EtcdUrl> listenClients = Urls(options.ListenClientUrls) ?? standard.ListenClientUrls;
        IReadOnlyList<EtcdUrl> listenPeers = Urls(options.ListenPeerUrls) ?? (alone ? [] : standard.ListenPeerUrls);
        return ofFlags with
        {
            Files = standard.Files,
            ListenClientUrls = listenClients,
            ListenPeerUrls = listenPeers,
            ListenMetricsUrls = Urls(options.ListenMetricsUrls) ?? [],
            ClientTls = options.ClientTls ?? TlsSettings.None,
            PeerTls = options.PeerTls ?? TlsSettings.None,
            Console = flags.IsGiven("console") ? ofFlags.Console : standard.Console,
            Member = ofFlags.Member with
            {
                Name = options.Name,
                DataDirectory = standard.DataDirectory,
                AdvertiseClientUrls = options.AdvertiseClientUrls ?? TextsOr(listenClients, standard.Member.AdvertiseClientUrls),
                AdvertisePeerUrls = options.AdvertisePeerUrls ?? TextsOr(listenPeers, standard.Member.AdvertisePeerUrls),
                InitialCluster = [.. (options.InitialCluster ?? []).Select(static member => new InitialMember(member.Key, member.Value.Split(',')))],
                HeartbeatInterval = options.HeartbeatInterval,
                ElectionTimeout = options.ElectionTimeout,
                QuotaBackendBytes = options.QuotaBackendBytes > 0 ? options.QuotaBackendBytes : standard.Member.QuotaBackendBytes,
                ClientCertAuth = options.ClientTls?.ClientCertAuth ?? false,
            },
        };
    }

    private static EtcdUrl[]? Urls(string[]? texts) => texts is null ? null : [.. texts.Select(EtcdUrl.Parse)];

    private static IReadOnlyList<string> TextsOr(IReadOnlyList<EtcdUrl> urls, IReadOnlyList<string> standard) =>
        urls.Count == 0 ? standard : [.. urls.Select(static url => url.Text)];
}
