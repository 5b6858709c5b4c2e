using Microsoft.Extensions.Configuration;
using Tenet.Transport.Tls;

namespace Tenet.Hosting.Services;

/// <summary>Reads TLS settings from configuration. The generated binder of the other options skips init-only properties.</summary>
internal static class TlsSection
{
    /// <summary>Reads the settings; null if the section does not exist.</summary>
    public static TlsSettings? Read(IConfigurationSection section) => !section.Exists() ? null : new TlsSettings
    {
        CertFile = Text(section, nameof(TlsSettings.CertFile)),
        KeyFile = Text(section, nameof(TlsSettings.KeyFile)),
        ClientCertFile = Text(section, nameof(TlsSettings.ClientCertFile)),
        ClientKeyFile = Text(section, nameof(TlsSettings.ClientKeyFile)),
        TrustedCaFile = Text(section, nameof(TlsSettings.TrustedCaFile)),
        ClientCertAuth = section.GetValue<bool>(nameof(TlsSettings.ClientCertAuth)),
        UriIsName = section.GetValue<bool>(nameof(TlsSettings.UriIsName)),
        CrlFile = Text(section, nameof(TlsSettings.CrlFile)),
        AllowedCommonNames = Texts(section, nameof(TlsSettings.AllowedCommonNames)),
        AllowedHostnames = Texts(section, nameof(TlsSettings.AllowedHostnames)),
        SkipClientSanVerification = section.GetValue<bool>(nameof(TlsSettings.SkipClientSanVerification)),
        ServerName = Text(section, nameof(TlsSettings.ServerName)),
        SkipServerVerification = section.GetValue<bool>(nameof(TlsSettings.SkipServerVerification)),
        CipherSuites = Texts(section, nameof(TlsSettings.CipherSuites)),
        MinVersion = Text(section, nameof(TlsSettings.MinVersion)),
        MaxVersion = Text(section, nameof(TlsSettings.MaxVersion)),
    };

    private static string Text(IConfigurationSection section, string name) => section[name] ?? "";

    private static string[] Texts(IConfigurationSection section, string name) => [.. section.GetSection(name).GetChildren().Select(static text => text.Value ?? "")];
}
