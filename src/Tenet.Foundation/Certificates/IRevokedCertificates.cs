using Tenet.Foundation.Certificates.Verification;

namespace Tenet.Foundation.Certificates;

/// <summary>Revocations that come from no file. Immutable: a change is another object.</summary>
internal interface IRevokedCertificates
{
    /// <summary>Grows when a server's certificate is revoked, so that connections to it are replaced before they end.</summary>
    int Generation { get; }

    bool Contains(Certificate leaf);
}
