using System.Globalization;
using System.Text.RegularExpressions;

namespace Tenet.Foundation.Net;

/// <summary>
/// Finds the TLS alert with which the other side refused a connection. The runtime has it only in exception texts: as a name, or as a
/// number of OpenSSL.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class TlsAlerts
{
    /// <summary>The first of OpenSSL's reason codes for alerts.</summary>
    private const int FirstReason = 1000;

    /// <summary>For each alert number, the runtime's name and Go's text, which operators of etcd know.</summary>
    private static readonly Dictionary<int, (string Name, string Text)> Alerts = new()
    {
        [0] = ("CloseNotify", "close notify"),
        [10] = ("UnexpectedMessage", "unexpected message"),
        [20] = ("BadRecordMac", "bad record MAC"),
        [21] = ("DecryptionFailed", "decryption failed"),
        [22] = ("RecordOverflow", "record overflow"),
        [30] = ("DecompressionFail", "decompression failure"),
        [40] = ("HandshakeFailure", "handshake failure"),
        [42] = ("BadCertificate", "bad certificate"),
        [43] = ("UnsupportedCert", "unsupported certificate"),
        [44] = ("CertificateRevoked", "revoked certificate"),
        [45] = ("CertificateExpired", "expired certificate"),
        [46] = ("CertificateUnknown", "unknown certificate"),
        [47] = ("IllegalParameter", "illegal parameter"),
        [48] = ("UnknownCA", "unknown certificate authority"),
        [49] = ("AccessDenied", "access denied"),
        [50] = ("DecodeError", "error decoding message"),
        [51] = ("DecryptError", "error decrypting message"),
        [60] = ("ExportRestriction", "export restriction"),
        [70] = ("ProtocolVersion", "protocol version not supported"),
        [71] = ("InsufficientSecurity", "insufficient security level"),
        [80] = ("InternalError", "internal error"),
        [86] = ("86", "inappropriate fallback"),
        [90] = ("UserCanceled", "user canceled"),
        [100] = ("NoRenegotiation", "no renegotiation"),
        [109] = ("109", "missing extension"),
        [110] = ("UnsupportedExt", "unsupported extension"),
        [112] = ("112", "unrecognized name"),
        [116] = ("116", "certificate required"),
        [120] = ("120", "no application protocol"),
    };

    /// <summary>Gets the alert as text, such as <c>remote error: tls: certificate required</c>; null if none was sent.</summary>
    /// <param name="failure">The exception of the handshake, or of the first read after it.</param>
    public static string? Find(Exception failure)
    {
        for (Exception? cause = failure; cause is not null; cause = cause.InnerException)
        {
            if (Number(cause.Message) is { } number)
                return "remote error: tls: " + (Alerts.TryGetValue(number, out (string Name, string Text) alert) ? alert.Text : $"alert({number.ToString(CultureInfo.InvariantCulture)})");
        }

        return null;
    }

    private static int? Number(string message)
    {
        if (NamedAlert().Match(message) is { Success: true } named)
        {
            string name = named.Groups[1].Value;
            foreach ((int number, (string known, _)) in Alerts)
            {
                if (known == name)
                    return number;
            }

            return int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out int other) ? other : null;
        }

        return OpenSslReason().Match(message) is { Success: true } match
            && int.Parse(match.Groups[1].ValueSpan, NumberStyles.HexNumber, CultureInfo.InvariantCulture) is >= FirstReason and < FirstReason + 256 and var reason
            ? reason - FirstReason
            : null;
    }

    [GeneratedRegex("TLS alert: '([A-Za-z0-9]+)'")]
    private static partial Regex NamedAlert();

    /// <summary>20 is OpenSSL's number for its TLS library, in the upper bits of the error code.</summary>
    [GeneratedRegex("error:0A([0-9A-F]{6}):")]
    private static partial Regex OpenSslReason();
}
