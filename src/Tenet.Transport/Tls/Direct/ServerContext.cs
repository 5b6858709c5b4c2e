using System.Net.Security;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Tenet.Foundation.Certificates;
using static Tenet.Transport.Tls.Direct.LibSsl;

namespace Tenet.Transport.Tls.Direct;

/// <summary>
/// The OpenSSL settings (<c>SSL_CTX</c>) that the connections of a listener share, for one state of its files. Immutable. It is never disposed,
/// because a handshake may still use it. Each connection has a native reference of its own.
/// </summary>
internal sealed unsafe class ServerContext : SafeHandle
{
    /// <summary>The runtime's choice for TLS 1.2. OpenSSL's own would allow suites without forward secrecy.</summary>
    private const string DefaultSuites = "ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES256-GCM-SHA384:ECDHE-RSA-AES128-GCM-SHA256:"
        + "ECDHE-ECDSA-AES256-SHA384:ECDHE-ECDSA-AES128-SHA256:ECDHE-RSA-AES256-SHA384:ECDHE-RSA-AES128-SHA256";

    // SSL_CTRL_* of ssl.h.
    private const int SetMode = 33;
    private const int SetSessionCache = 44;
    private const int AddChainCertificate = 89;
    private const int SetMinVersion = 123;
    private const int SetMaxVersion = 124;

    // SSL_OP_*.
    private const ulong NoTicket = 1 << 14;
    private const ulong NoCompression = 1 << 17;
    private const ulong ServerPreference = 1 << 22;
    private const ulong NoRenegotiation = 1 << 30;

    // SSL_MODE_*.
    private const int NoAutoChain = 0x08;
    private const int ReleaseBuffers = 0x10;

    private const int Tls12 = 0x303;
    private const int Tls13 = 0x304;
    private const int CacheOff = 0;
    private const int AddsReference = 1;
    private const int VerifyPeer = 1;
    private const int ExtensionAccepted = 0;
    private const int ExtensionRefused = 2;

    /// <summary>Keeps the certificates alive while OpenSSL gets their native handles.</summary>
    private readonly TrustState _files;

    /// <exception cref="IOException">OpenSSL refuses the key pair or the cipher suites.</exception>
    [SupportedOSPlatform("linux")]
    public ServerContext(TrustState files, SslProtocols versions, CipherSuitesPolicy? suites, bool asksForCertificate)
        : base(0, ownsHandle: true)
    {
        _files = files;
        SetHandle(SSL_CTX_new(TLS_server_method()));
        Require(!IsInvalid);
        try
        {
            UseDefaults();
            UseVersions(versions);
            if (suites is not null)
                UseSuites(suites);
            UsePair(files.Pair!);
            if (asksForCertificate)
                AskForCertificate();
        }
        catch (IOException)
        {
            Dispose();
            throw;
        }
    }

    public override bool IsInvalid => handle == 0;

    protected override bool ReleaseHandle()
    {
        SSL_CTX_free(handle);
        return true;
    }

    [UnmanagedCallersOnly]
    private static int SelectProtocol(nint ssl, byte** name, byte* nameLength, byte* offered, uint offeredLength, nint state)
    {
        ReadOnlySpan<byte> list = new(offered, (int)offeredLength);
        if ((Find(list, "\u0002h2"u8) ?? Find(list, "\u0008http/1.1"u8)) is not { } at)
            return ExtensionRefused;
        *nameLength = offered[at];
        *name = offered + at + 1;
        return ExtensionAccepted;
    }

    /// <summary>Each entry of the list is a length and a name (RFC 7301, 3.1).</summary>
    private static int? Find(ReadOnlySpan<byte> list, ReadOnlySpan<byte> entry)
    {
        for (int at = 0; at < list.Length; at += 1 + list[at])
        {
            if (list[at..].StartsWith(entry))
                return at;
        }

        return null;
    }

    [SupportedOSPlatform("linux")]
    private static SafeEvpPKeyHandle KeyOf(X509Certificate2 certificate)
    {
        using AsymmetricAlgorithm? key = (AsymmetricAlgorithm?)certificate.GetRSAPrivateKey() ?? certificate.GetECDsaPrivateKey();
        return key switch
        {
            RSAOpenSsl rsa => rsa.DuplicateKeyHandle(),
            ECDsaOpenSsl ecdsa => ecdsa.DuplicateKeyHandle(),
            _ => throw new IOException("tls: the key is not supported: use a certificate with an ECDSA or RSA key"),
        };
    }

    private void UseDefaults()
    {
        Require(SSL_CTX_set_cipher_list(handle, DefaultSuites) == 1);
        // The suites of the system's openssl.cnf win, as in the runtime. The call fails if that file has no such section.
        _ = SSL_CTX_config(handle, "system_default");
        ERR_clear_error();
        _ = SSL_CTX_set_options(handle, NoCompression | ServerPreference | NoRenegotiation);
        _ = SSL_CTX_ctrl(handle, SetMode, NoAutoChain | ReleaseBuffers, 0);
        _ = SSL_CTX_ctrl(handle, SetSessionCache, CacheOff, 0);
        SSL_CTX_set_alpn_select_cb(handle, &SelectProtocol, 0);
    }

    private void UseVersions(SslProtocols versions)
    {
        Require(SSL_CTX_ctrl(handle, SetMinVersion, versions.HasFlag(SslProtocols.Tls12) ? Tls12 : Tls13, 0) == 1);
        Require(SSL_CTX_ctrl(handle, SetMaxVersion, versions.HasFlag(SslProtocols.Tls13) ? Tls13 : Tls12, 0) == 1);
    }

    [SupportedOSPlatform("linux")]
    private void UseSuites(CipherSuitesPolicy suites)
    {
        ILookup<bool, string?> ofTls13 = suites.AllowedCipherSuites.ToLookup(TlsProtocols.IsOfTls13, static suite => Marshal.PtrToStringUTF8(OPENSSL_cipher_name(suite.ToString())));
        Require(SSL_CTX_set_ciphersuites(handle, string.Join(':', ofTls13[true])) == 1);
        if (ofTls13.Contains(false))
            Require(SSL_CTX_set_cipher_list(handle, string.Join(':', ofTls13[false])) == 1);
        else
            Require(SSL_CTX_ctrl(handle, SetMinVersion, Tls13, 0) == 1);
    }

    [SupportedOSPlatform("linux")]
    private void UsePair(SslStreamCertificateContext pair)
    {
        using SafeEvpPKeyHandle key = KeyOf(pair.TargetCertificate);
        Require(SSL_CTX_use_certificate(handle, pair.TargetCertificate.Handle) == 1);
        Require(SSL_CTX_use_PrivateKey(handle, key) == 1);
        foreach (X509Certificate2 intermediate in pair.IntermediateCertificates)
            Require(SSL_CTX_ctrl(handle, AddChainCertificate, AddsReference, intermediate.Handle) == 1);
    }

    private void AskForCertificate()
    {
        SSL_CTX_set_verify(handle, VerifyPeer, 0);
        SSL_CTX_set_cert_verify_callback(handle, &ChainCheck.Run, 0);
        foreach (X509Certificate2 ca in _files.NamedCas)
            Require(SSL_CTX_add_client_CA(handle, ca.Handle) == 1);

        // A resumed session would not show its certificates again, and they may have been revoked since.
        _ = SSL_CTX_set_options(handle, NoTicket);
        Require(SSL_CTX_set_num_tickets(handle, 0) == 1);
    }
}
