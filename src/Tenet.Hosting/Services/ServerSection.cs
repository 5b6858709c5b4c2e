using System.Globalization;
using Microsoft.Extensions.Configuration;
using Tenet.Hosting.Settings;
using Tenet.Transport.Tls;

namespace Tenet.Hosting.Services;

/// <summary>
/// Fills a member's options from its section. A setting with a property moves there, so that the application sees it and can override it.
/// All others stay in <see cref="TenetServerOptions.Settings"/>.
/// </summary>
internal static class ServerSection
{
    /// <summary>Fills the options. It never throws: <see cref="ServerOptionsReader"/> reports the problems.</summary>
    /// <param name="section">The section <c>Tenet</c>, or that of a keyed member.</param>
    /// <param name="options">The options to fill.</param>
    /// <param name="memberKeys">The keys of the host's keyed members, whose sections are not settings.</param>
    public static void Bind(IConfigurationSection section, TenetServerOptions options, IReadOnlyCollection<string> memberKeys)
    {
        SectionSettings settings = SectionSettings.Read(section, memberKeys);
        options.Settings = settings;
        options.Name = settings.Take("name")?.Text ?? options.Name;
        options.DataDirectory = settings.Take("data-dir")?.Text ?? options.DataDirectory;
        options.InMemory = Switch(settings.Take(SectionKeys.InMemory)) ?? options.InMemory;
        options.ListenClientUrls = Append(options.ListenClientUrls, settings.Take("listen-client-urls"));
        options.ListenMetricsUrls = Append(options.ListenMetricsUrls, settings.Take("listen-metrics-urls"));
        options.ListenPeerUrls = Append(options.ListenPeerUrls, settings.Take("listen-peer-urls"));
        options.AdvertiseClientUrls = Append(options.AdvertiseClientUrls, settings.Take("advertise-client-urls"));
        options.AdvertisePeerUrls = Append(options.AdvertisePeerUrls, settings.Take("initial-advertise-peer-urls"));
        options.JoinExisting = Joins(settings) ?? options.JoinExisting;
        options.InitialClusterToken = settings.Take("initial-cluster-token")?.Text ?? options.InitialClusterToken;
        options.HeartbeatInterval = Time(settings.Take("heartbeat-interval")) ?? options.HeartbeatInterval;
        options.ElectionTimeout = Time(settings.Take("election-timeout")) ?? options.ElectionTimeout;
        if (settings.Take("quota-backend-bytes") is { } quota)
            options.QuotaBackendBytes = long.Parse(quota.Text, CultureInfo.InvariantCulture);
        if (settings.Take("initial-cluster") is { } cluster)
            AddMembers(options.InitialCluster ??= [], cluster);
        TlsProtocolValues ofBoth = new(settings.Take("cipher-suites"), settings.Take("tls-min-version"), settings.Take("tls-max-version"));
        options.ClientTls = Tls(settings, SectionKeys.ClientTls, TlsFlags.Clients, ofBoth) ?? options.ClientTls;
        options.PeerTls = Tls(settings, SectionKeys.PeerTls, TlsFlags.Peers, ofBoth) ?? options.PeerTls;
    }

    private static bool? Switch(SectionValue? value) => value is null ? null : bool.Parse(value.Text);

    private static TimeSpan? Time(SectionValue? value) => value is null ? null : value.Flag.Unit * double.Parse(value.Text, CultureInfo.InvariantCulture);

    /// <summary>Keeps what code has set before, as .NET's binder does.</summary>
    private static string[]? Append(string[]? earlier, SectionValue? value) => value is null ? earlier : [.. earlier ?? [], .. value.Items];

    private static void AddMembers(Dictionary<string, string> members, SectionValue cluster)
    {
        IEnumerable<string[]> pairs = cluster.Items.Select(static item => item.Split('=', 2, StringSplitOptions.TrimEntries));
        foreach (IGrouping<string, string> urls in pairs.GroupBy(static pair => pair[0], static pair => pair[1]))
            members[urls.Key] = string.Join(',', urls);
    }

    private static bool? Joins(SectionSettings settings)
    {
        bool? joins = Switch(settings.Take(SectionKeys.JoinExisting));
        if (settings.Take("initial-cluster-state") is not { } state)
            return joins;
        bool exists = state.Text == "existing";
        if (joins is not null && joins != exists)
            settings.Problems.Add((null, $"{settings.Written[SectionKeys.JoinExisting]} and {settings.Written[state.Flag.Name]} contradict each other; keep one"));
        return exists;
    }

    /// <summary>Gets the settings of one side; null if the section says nothing about it.</summary>
    private static TlsSettings? Tls(SectionSettings settings, SectionKey side, Func<FlagValues, TlsSettings> convert, TlsProtocolValues ofBoth)
    {
        Dictionary<string, SectionValue?> own = side.Below.ToDictionary(static key => key.Name, key => settings.Take(key.Flag!.Name));
        SectionValue[] given = [.. own.Values.OfType<SectionValue>()];
        if (given.Length == 0 && ofBoth == default && !settings.Written.ContainsKey(side.Name))
            return null;
        FlagValues flags = new();
        foreach (SectionValue value in given)
            flags.Set(value.Flag, value.Text);
        // What flags cannot say: names with commas, and settings for one side only.
        return convert(flags) with
        {
            AllowedCommonNames = own[nameof(TlsSettings.AllowedCommonNames)]?.Items ?? [],
            AllowedHostnames = own[nameof(TlsSettings.AllowedHostnames)]?.Items ?? [],
            SkipClientSanVerification = Switch(own[nameof(TlsSettings.SkipClientSanVerification)]) ?? false,
            ServerName = own[nameof(TlsSettings.ServerName)]?.Text ?? "",
            SkipServerVerification = Switch(own[nameof(TlsSettings.SkipServerVerification)]) ?? false,
            CipherSuites = (own[nameof(TlsSettings.CipherSuites)] ?? ofBoth.CipherSuites)?.Items ?? [],
            MinVersion = (own[nameof(TlsSettings.MinVersion)] ?? ofBoth.MinVersion)?.Text ?? "",
            MaxVersion = (own[nameof(TlsSettings.MaxVersion)] ?? ofBoth.MaxVersion)?.Text ?? "",
        };
    }

    private readonly record struct TlsProtocolValues(SectionValue? CipherSuites, SectionValue? MinVersion, SectionValue? MaxVersion);
}
