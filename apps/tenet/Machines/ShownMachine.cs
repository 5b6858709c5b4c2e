using System.Security.Cryptography.X509Certificates;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Certificates.Verification;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Machines;

/// <summary>The other side of a <see cref="JoinProtocol"/> connection. The handshake has proved only that it has its certificate's key.</summary>
internal sealed class ShownMachine
{
    private readonly List<byte[]> _chain;
    private readonly string _subject;

    /// <param name="shown">Its certificate, and those that came with it in the handshake.</param>
    /// <param name="crossCertificates">Those of its first message.</param>
    /// <exception cref="FormatException">One of those is malformed.</exception>
    public ShownMachine(List<byte[]> shown, IEnumerable<string> crossCertificates)
    {
        using X509Certificate2 leaf = X509CertificateLoader.LoadCertificate(shown[0]);
        (Key, _subject) = (ClusterCa.PinOf(leaf.PublicKey), leaf.Subject);
        _chain = [.. shown, .. PemBlocks.Decode(string.Concat(crossCertificates), "CERTIFICATE")];
    }

    public string Key { get; }

    /// <summary>True for a machine of this record, and for one of its CA or of a later one.</summary>
    public bool IsOf(ClusterRecord record, DateTimeOffset now) => record.MachineWith(Key, null) is not null || IsOf(record.Ca, now);

    public bool IsOf(RecordedCa? ca, DateTimeOffset now) => ca is not null && ProblemWith(ca.Certificate, now) is null;

    /// <summary>Any member may answer, at any address. So it is verified as the peer port verifies a caller: by its CA and its name.</summary>
    public string? ProblemWith(string ca, DateTimeOffset now)
    {
        if (CertificateVerifier.OfPem(ca).OfClient(_chain, now) is { IsTrusted: false } verdict)
            return $"its certificate does not fit the token's CA, or a clock is wrong ({verdict.Problem})";
        return _subject == $"CN={ClusterCa.PeerName}" ? null : "its certificate is not that of a member";
    }
}
