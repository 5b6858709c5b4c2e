using Microsoft.Extensions.Configuration;

namespace Tenet.Hosting.Services;

/// <summary>Reads a member's section of the host's configuration.</summary>
internal static class ServerSection
{
    /// <summary>Fills the options.</summary>
    /// <param name="section">The section <c>Tenet</c>, or that of a keyed member.</param>
    /// <param name="options">The options to fill.</param>
    /// <param name="memberKeys">The keys of the host's keyed members, whose sections are not settings.</param>
    public static void Bind(IConfigurationSection section, TenetServerOptions options, IReadOnlyCollection<string> memberKeys)
    {
        _ = memberKeys;
        section.Bind(options);
        options.ClientTls = TlsSection.Read(section.GetSection(nameof(options.ClientTls)));
        options.PeerTls = TlsSection.Read(section.GetSection(nameof(options.PeerTls)));
    }
}
