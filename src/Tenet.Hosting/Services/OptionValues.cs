using Tenet.Transport.Tls;

namespace Tenet.Hosting.Services;

/// <summary>Compares options by what they say. Their lists and callbacks are new objects at each reading.</summary>
internal static class OptionValues
{
    public static bool AreEqual(TenetServerOptions first, TenetServerOptions second) => Of(first).SequenceEqual(Of(second));

    private static object?[] Of(TenetServerOptions options) =>
    [
        options.Name, options.DataDirectory, options.InMemory, options.JoinExisting, options.InitialClusterToken,
        options.HeartbeatInterval, options.ElectionTimeout, options.QuotaBackendBytes, options.Configure?.Method,
        Text(options.ListenClientUrls), Text(options.ListenMetricsUrls), Text(options.ListenPeerUrls),
        Text(options.AdvertiseClientUrls), Text(options.AdvertisePeerUrls), Text(options.InitialCluster),
        Of(options.ClientTls), Of(options.PeerTls),
        Text(options.Settings.Values.Select(static setting => (setting.Key, setting.Value.Text))),
    ];

    private static (TlsSettings, string?, string?, string?)? Of(TlsSettings? tls) => tls is null
        ? null
        : (tls with { AllowedCommonNames = [], AllowedHostnames = [], CipherSuites = [] }, Text(tls.AllowedCommonNames), Text(tls.AllowedHostnames), Text(tls.CipherSuites));

    private static string? Text<T>(IEnumerable<T>? items) => items is null ? null : string.Join('\n', items);
}
